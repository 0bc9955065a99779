      - name: Install aic
        env:
          SOURCE: @SOURCE@
        run: |
          python3 -m venv "$RUNNER_TEMP/aic"
          "$RUNNER_TEMP/aic/bin/pip" install --quiet --no-deps "$SOURCE"
          echo "$RUNNER_TEMP/aic/bin" >> "$GITHUB_PATH"
