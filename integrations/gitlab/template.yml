# Usage: `include: [{ project: GROUP/aic, file: integrations/gitlab/template.yml, inputs: { directory: sites/berlin } }]`
spec:
  inputs:
    directory:
      default: .
    allow:
      default: ""
    ref:
      default: HEAD
      description: Revision of aic. Use the `ref` of the include
    image:
      default: rust:1
      description: An image with aic, jq and curl, or with cargo and apt
    url:
      default: ""
      description: URL of the aic release archive for the runner. If empty, the job uses aic on PATH, or builds and caches it
    sha256:
      default: ""
      description: SHA-256 checksum of the archive. Required if url is set
---
aic:
  image: $[[ inputs.image ]]
  stage: test
  # An older job must not overwrite the comment of a newer one.
  interruptible: true
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: "0"
    AIC_ALLOW: $[[ inputs.allow ]]
    AIC_REF: $[[ inputs.ref ]]
    AIC_URL: $[[ inputs.url ]]
    AIC_SHA256: $[[ inputs.sha256 ]]
  cache:
    key: aic
    paths: [.aic-cache]
    when: always
  before_script:
    - command -v jq >/dev/null || { apt-get update -qq && apt-get install -qq jq curl >/dev/null; }
    - git init --quiet /tmp/aic
    - git -C /tmp/aic fetch --quiet --depth 1 "$CI_SERVER_PROTOCOL://gitlab-ci-token:$CI_JOB_TOKEN@$CI_SERVER_FQDN/$AIC_PROJECT.git" "$AIC_REF"
    - git -C /tmp/aic checkout --quiet FETCH_HEAD
    - aic=$(AIC_CACHE=.aic-cache /tmp/aic/integrations/install)
    - test "$aic" = "$(command -v aic)" || export PATH="${aic%/*}:$PATH"
    # Keep only the current binary in the cache.
    - for entry in .aic-cache/*; do test "$entry/aic" -ef "$aic" || rm -rf "$entry"; done
  script:
    - cd "$[[ inputs.directory ]]"
    # A merged results pipeline has the merge's first parent in the first variable.
    - code=0; /tmp/aic/integrations/review "${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}" || code=1
    - test -z "${GITLAB_TOKEN:-}" || /tmp/aic/integrations/comment aic-diff.md || echo "aic cannot comment on this merge request"
    - exit $code
  artifacts:
    when: always
    reports:
      junit: $[[ inputs.directory ]]/aic-tests.xml
