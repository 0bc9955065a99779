name: @NAME@
on: @EVENTS@
permissions:
  contents: read
  pull-requests: write
# An older run must not overwrite the comment of a newer one.
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true
jobs:
  review:
    if: ${{ github.event.pull_request || github.ref_name == github.event.repository.default_branch }}
    runs-on: ubuntu-latest
    env:
      AIC_SOURCE: @SOURCE@
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          submodules: recursive
          persist-credentials: false
      - name: Find aic
        id: aic
        env:
          # A private source needs one of these repository secrets.
          AIC_TOKEN: ${{ secrets.AIC_TOKEN }}
          AIC_SSH_KEY: ${{ secrets.AIC_SSH_KEY }}
        run: |
          key=$(sh .github/aic-install.sh --build-key)
          echo "key=$key" >> "$GITHUB_OUTPUT"
      - id: cache
        if: ${{ steps.aic.outputs.key }}
        uses: actions/cache/restore@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ${{ runner.temp }}/aic
          key: aic-${{ runner.os }}-${{ runner.arch }}-${{ steps.aic.outputs.key }}
      - name: Install aic
        env:
          AIC_TOKEN: ${{ secrets.AIC_TOKEN }}
          AIC_SSH_KEY: ${{ secrets.AIC_SSH_KEY }}
        run: |
          aic=$(AIC_CACHE="$RUNNER_TEMP/aic" sh .github/aic-install.sh)
          dirname "$aic" >> "$GITHUB_PATH"
      # Saves before the review, which can fail. All pull requests share the default branch's cache.
      - if: ${{ steps.aic.outputs.key && steps.cache.outputs.cache-hit != 'true' }}
        uses: actions/cache/save@55cc8345863c7cc4c66a329aec7e433d2d1c52a9 # v6.1.0
        with:
          path: ${{ runner.temp }}/aic
          key: ${{ steps.cache.outputs.cache-primary-key }}
      - name: Review
        if: ${{ github.event.pull_request }}
        working-directory: @DIRECTORY@
        # HEAD merges the pull request into its first parent, the current base branch.
        # To accept a loss, add the line from the report to aic.accept.
        run: aic review "$(git rev-parse HEAD^1)" --render --charts "$RUNNER_TEMP/charts" --format github --comment "$RUNNER_TEMP/aic-review.md"
      - name: Comment
        if: ${{ github.event.pull_request && !cancelled() }}
        env:
          GITHUB_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.number }}
          COMMIT: ${{ github.event.pull_request.head.sha }}
        run: |
          test -f "$RUNNER_TEMP/aic-review.md" || exit 0
          cat "$RUNNER_TEMP/aic-review.md" >> "$GITHUB_STEP_SUMMARY"
          sh .github/aic-comment.sh "$RUNNER_TEMP/aic-review.md" ||
            echo "::warning::aic cannot comment on this pull request. The job summary has the review."
