      - name: Find the commit of aic
        id: aic
        env:
          SOURCE: @SOURCE@
          REF: @REF@
        run: |
          found=$(git ls-remote --exit-code -- "$SOURCE" "$REF" "$REF^{}")
          echo "commit=$(echo "$found" | tail -n 1 | cut -f 1)" >> "$GITHUB_OUTPUT"
      - id: cache
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ${{ runner.temp }}/aic
          key: aic-${{ runner.os }}-${{ steps.aic.outputs.commit }}
      - name: Install aic
        env:
          SOURCE: @SOURCE@
          COMMIT: ${{ steps.aic.outputs.commit }}
        run: |
          test -x "$RUNNER_TEMP/aic/bin/aic" ||
            cargo install --locked --git "$SOURCE" --rev "$COMMIT" --root "$RUNNER_TEMP/aic" aic
          echo "$RUNNER_TEMP/aic/bin" >> "$GITHUB_PATH"
      # Saves before the review, which can fail. All pull requests share the default branch's cache.
      - if: ${{ steps.cache.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ${{ runner.temp }}/aic
          key: ${{ steps.cache.outputs.cache-primary-key }}
