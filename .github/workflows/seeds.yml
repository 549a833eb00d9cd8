# CI uses fixed seeds, so that its failures repeat. This workflow tries other ones. Step names show the seeds.
name: Extra seeds

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  simulator:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      # CI runs the seeds up to 196.
      - run: npx -y pnpm@12 sim --seeds 197..999
      - run: npx -y pnpm@12 sim --seeds ${{ github.run_number }}000..${{ github.run_number }}999

  # Property tests and comparisons with other implementations are spread over all suites.
  random-inputs:
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: mamba-org/setup-micromamba@v2
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      # Not saved: the reference results of these seeds are never needed again.
      - uses: actions/cache/restore@v4
        with:
          path: ${{ runner.temp }}/vitrine-tests
          key: tests-ubuntu-24.04-${{ hashFiles('pnpm-lock.yaml', 'e2e/**', '!e2e/node_modules/**') }}
          restore-keys: tests-ubuntu-24.04-
      - name: Run all tests with VITRINE_TEST_SEED=${{ github.run_number }}000 SHARE_SEEDS=10
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$RUNNER_TEMP/bin:$PATH" "VITRINE_TEST_CACHE=$RUNNER_TEMP/vitrine-tests" CI=true \
            "VITRINE_TEST_SEED=${GITHUB_RUN_NUMBER}000" SHARE_SEEDS=10 .ci/run
