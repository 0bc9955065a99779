name: aic
description: Checks a cluster design and comments on the pull request with the impact on the running cluster
inputs:
  directory:
    description: Directory that contains aic.toml or cluster.aic
    default: .
  allow:
    description: Change impacts that do not fail the check, such as data-loss
    default: ""
  token:
    description: Token used to post the pull request comment
    default: ${{ github.token }}
  url:
    description: URL of the aic release archive for the runner. If empty, the action uses aic on PATH, or builds and caches it
    default: ""
  sha256:
    description: SHA-256 checksum of the archive. Required if url is set
    default: ""
runs:
  using: composite
  steps:
    - name: Compute the cache key
      id: build
      shell: bash
      env:
        AIC_URL: ${{ inputs.url }}
        AIC_SHA256: ${{ inputs.sha256 }}
      run: |
        key=$("$GITHUB_ACTION_PATH/../install" --build-key)
        echo "key=$key" >> "$GITHUB_OUTPUT"
    - name: Restore the cached build
      id: cache
      if: steps.build.outputs.key != ''
      uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ runner.temp }}/aic/${{ steps.build.outputs.key }}
        key: aic-${{ steps.build.outputs.key }}
    - name: Install aic
      shell: bash
      env:
        AIC_URL: ${{ inputs.url }}
        AIC_SHA256: ${{ inputs.sha256 }}
        AIC_CACHE: ${{ runner.temp }}/aic
      run: |
        aic=$("$GITHUB_ACTION_PATH/../install")
        if [ "$aic" != "$(command -v aic)" ]; then
          if [ "$RUNNER_OS" = Windows ]; then aic=$(cygpath --mixed "$aic"); fi
          dirname "$aic" >> "$GITHUB_PATH"
        fi
    # Save before the review, so that a failed review does not discard the build.
    - name: Save the build
      if: steps.build.outputs.key != '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
      with:
        path: ${{ runner.temp }}/aic/${{ steps.build.outputs.key }}
        key: aic-${{ steps.build.outputs.key }}
    - name: Review
      id: review
      shell: bash
      working-directory: ${{ inputs.directory }}
      env:
        AIC_ALLOW: ${{ inputs.allow }}
        BASE: ${{ github.event.pull_request.base.sha || 'HEAD~1' }}
        TOPIC: ${{ github.event.pull_request.head.sha }}
      run: |
        # The commit at which the branch began may not be in a shallow clone.
        git fetch --quiet --unshallow 2>/dev/null || true
        # GitHub's merge has the current base branch as its first parent. The event's base can be older.
        if [ "$(git rev-parse --quiet --verify HEAD^2 || echo none)" = "$TOPIC" ]; then BASE=$(git rev-parse HEAD^1); fi
        "$GITHUB_ACTION_PATH/../review" "$BASE" github && echo "code=0" >> "$GITHUB_OUTPUT" || echo "code=1" >> "$GITHUB_OUTPUT"
        cat aic-diff.md >> "$GITHUB_STEP_SUMMARY"
    - name: Comment
      if: github.event.pull_request
      shell: bash
      working-directory: ${{ inputs.directory }}
      env:
        GITHUB_TOKEN: ${{ inputs.token }}
        PULL_REQUEST: ${{ github.event.pull_request.number }}
        COMMIT: ${{ github.event.pull_request.head.sha }}
      run: |
        "$GITHUB_ACTION_PATH/../comment" aic-diff.md ||
          echo "::warning::aic cannot comment on this pull request. The job summary has the review. Comments need the permission pull-requests: write."
    - name: Report result
      shell: bash
      run: exit ${{ steps.review.outputs.code }}
