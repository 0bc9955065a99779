# A version tag builds all files and attaches them to a GitHub release. A manual run only builds them.
# See docs/contributing/releasing.md.
name: Release

on:
  push:
    tags: ["v[0-9]*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  binaries:
    name: Archive and wheel (${{ matrix.target }})
    strategy:
      fail-fast: false
      matrix:
        # The targets must match dist-workspace.toml. The manylinux images limit the required glibc to 2.28.
        include:
          - target: x86_64-unknown-linux-gnu
            runner: ubuntu-24.04
            container: quay.io/pypa/manylinux_2_28_x86_64
          - target: aarch64-unknown-linux-gnu
            runner: ubuntu-24.04-arm
            container: quay.io/pypa/manylinux_2_28_aarch64
          - target: x86_64-apple-darwin
            runner: macos-15-intel
          - target: aarch64-apple-darwin
            runner: macos-15
          - target: x86_64-pc-windows-msvc
            runner: windows-2022
            # dist adds this flag itself. maturin needs it to build the same binary.
            rustflags: -Ctarget-feature=+crt-static
    runs-on: ${{ matrix.runner }}
    container: ${{ matrix.container }}
    env:
      TARGET: ${{ matrix.target }}
    steps:
      # The binary embeds shell scripts, which must keep their LF line endings.
      - name: Disable line ending conversion
        run: git config --global core.autocrlf false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - name: Install Rust
        if: matrix.container
        run: |
          curl --proto '=https' -fsSL https://sh.rustup.rs | sh -s -- -y --profile minimal
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
      - name: Install dist
        run: |
          version=$(sed -n 's/^cargo-dist-version = "\(.*\)"/\1/p' dist-workspace.toml)
          installer=https://github.com/axodotdev/cargo-dist/releases/download/v$version/cargo-dist-installer
          if [ "$RUNNER_OS" = Windows ]; then
            pwsh -Command "irm $installer.ps1 | iex"
          else
            curl --proto '=https' -fsSL "$installer.sh" | sh
          fi
      # dist fails if the tag differs from the version in Cargo.toml.
      - name: Build the archive
        env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
        run: dist build --artifacts local --target "$TARGET" ${TAG:+--tag "$TAG"}
      - uses: astral-sh/setup-uv@20cfd1bf945f4377ade1205e4dbc17946fc9a30d # v10.0.1
        with:
          python-version: "3.15"
          enable-cache: false
      - name: Build the wheel
        env:
          RUSTFLAGS: ${{ matrix.rustflags }}
        run: uvx maturin@1.17.3 build --target "$TARGET" --compatibility pypi --out target/distrib
      - name: Test the archive and the wheel
        run: |
          files=$PWD/target/distrib
          cd "$(mktemp -d)"
          if [ "$RUNNER_OS" = Windows ]; then
            unzip -q "$files/aic-$TARGET.zip"
          else
            tar -xzf "$files/aic-$TARGET.tar.gz" --strip-components 1
          fi
          ./aic new lab
          cd lab
          ../aic build
          uvx --from "$files"/*.whl aic build --check
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: binaries-${{ matrix.target }}
          path: |
            target/distrib/*.tar.gz
            target/distrib/*.zip
            target/distrib/*.sha256
            target/distrib/*.whl
          if-no-files-found: error

  vscode:
    name: VS Code extension
    needs: binaries
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: binaries-*
          merge-multiple: true
          path: target/distrib
      - run: npm ci
        working-directory: editors/vscode
      - name: Package the extension for each platform
        run: |
          for archive in target/distrib/*.tar.gz target/distrib/*.zip; do
            name=$(basename "$archive")
            name=${name%%.*}
            case $archive in
              *.zip) unzip -q "$archive" -d "target/$name" && binary=aic.exe ;;
              *) tar -xzf "$archive" -C target && binary=aic ;;
            esac
            editors/vscode/package-platform "${name#aic-}" "target/$name/$binary" target/vsix
          done
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: vscode
          path: target/vsix/*.vsix
          if-no-files-found: error

  playground:
    name: Browser playground
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: .ci/editors pack-page aic-playground.tar.gz
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: playground
          path: aic-playground.tar.gz
          if-no-files-found: error

  image:
    name: Container image (${{ matrix.arch }})
    needs: binaries
    strategy:
      matrix:
        include:
          - { arch: amd64, target: x86_64-unknown-linux-gnu, runner: ubuntu-24.04 }
          - { arch: arm64, target: aarch64-unknown-linux-gnu, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          name: binaries-${{ matrix.target }}
          path: target/distrib
      - name: Build and test the image
        run: |
          mkdir target/image
          tar -xzf target/distrib/*.tar.gz -C target/image --strip-components 1
          docker build --tag aic .
          docker run --rm aic sh -ec 'aic new lab; cd lab; aic build; git init --quiet; git add .
            git -c user.name=test -c user.email=test commit --quiet --message test; aic diff'
          docker save aic | gzip > "target/aic-image-$ARCH.tar.gz"
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: image-${{ matrix.arch }}
          path: target/aic-image-${{ matrix.arch }}.tar.gz
          if-no-files-found: error

  release:
    name: GitHub release
    if: github.event_name == 'push'
    needs: [binaries, vscode, playground, image]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          merge-multiple: true
          path: files
      - name: Create the release
        working-directory: files
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          sha256sum aic* > SHA256SUMS
          options=(--repo "$GITHUB_REPOSITORY" --verify-tag --title "$GITHUB_REF_NAME" --generate-notes)
          if [[ $GITHUB_REF_NAME == *-* ]]; then options+=(--prerelease); fi
          gh release create "$GITHUB_REF_NAME" "${options[@]}" aic* SHA256SUMS

  publish-wheels:
    name: Publish the wheels
    if: vars.PUBLISH_WHEELS == 'true'
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions:
      # PyPI trusted publishing authenticates the job with this token.
      id-token: write
    steps:
      - uses: astral-sh/setup-uv@20cfd1bf945f4377ade1205e4dbc17946fc9a30d # v10.0.1
        with:
          enable-cache: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: binaries-*
          merge-multiple: true
      - run: uv publish ./*.whl

  publish-image:
    name: Publish the container image
    if: vars.IMAGE != ''
    needs: release
    runs-on: ubuntu-24.04
    environment: release
    permissions: {}
    env:
      IMAGE: ${{ vars.IMAGE }}
    steps:
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: image-*
          merge-multiple: true
      - name: Push the images and a multi-platform tag
        env:
          USERNAME: ${{ secrets.IMAGE_USERNAME }}
          PASSWORD: ${{ secrets.IMAGE_PASSWORD }}
        run: |
          docker login "${IMAGE%%/*}" --username "$USERNAME" --password-stdin <<< "$PASSWORD"
          tag=$IMAGE:${GITHUB_REF_NAME#v}
          for arch in amd64 arm64; do
            docker load --input "aic-image-$arch.tar.gz"
            docker tag aic "$tag-$arch"
            docker push "$tag-$arch"
          done
          docker buildx imagetools create --tag "$tag" "$tag-amd64" "$tag-arm64"
