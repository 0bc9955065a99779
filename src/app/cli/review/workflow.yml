name: @NAME@
on: @EVENTS@
permissions:
  contents: read
  pull-requests: write
jobs:
  review:
    if: ${{ github.event.pull_request || github.ref_name == github.event.repository.default_branch }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          fetch-depth: 0
          submodules: recursive
          persist-credentials: false
@INSTALL@      - name: Review
        if: ${{ github.event.pull_request }}
        working-directory: @DIRECTORY@
        env:
          BASE: ${{ github.event.pull_request.base.sha }}
        # To accept a loss, add the line from the report to aic.accept.
        run: aic review "$BASE" --render --charts "$RUNNER_TEMP/charts" --format github --comment "$RUNNER_TEMP/aic-review.md"
      - name: Comment
        if: ${{ github.event.pull_request && !cancelled() }}
        env:
          GITHUB_TOKEN: ${{ github.token }}
          PULL_REQUEST: ${{ github.event.pull_request.number }}
        run: |
          cat "$RUNNER_TEMP/aic-review.md" >> "$GITHUB_STEP_SUMMARY"
          sh .github/aic-comment.sh "$RUNNER_TEMP/aic-review.md" ||
            echo "::warning::aic cannot comment on this pull request. The job summary has the review."
