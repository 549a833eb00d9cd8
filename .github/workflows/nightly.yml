# Runs the long tier, which CI leaves out, and tries other seeds than CI's fixed ones. Step names show the seeds.
name: Nightly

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
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      # The full and long tiers run the seeds up to 196.
      - run: npx -y pnpm@12 sim --seeds 197..999
      - run: npx -y pnpm@12 sim --seeds ${{ github.run_number }}000..${{ github.run_number }}999

  tests:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { tier: long }
          # Property tests and comparisons with other implementations are spread over all tiers.
          - { tier: full, seed: "${{ github.run_number }}000" }
          - { tier: long, seed: "${{ github.run_number }}000" }
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: ./.github/actions/toolchains
      # The S3 tests get SeaweedFS from conda-forge.
      - uses: mamba-org/setup-micromamba@v3
        with:
          micromamba-binary-path: ${{ runner.temp }}/bin/micromamba
          init-shell: none
      # Root is needed to install Debian packages, and for the namespaces and mounts of the container and disk tests.
      - name: Run the ${{ matrix.tier }} tier with the seed ${{ matrix.seed || 'of CI' }}
        env:
          SEED: ${{ matrix.seed }}
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" .ci/install ${{ matrix.tier }}
          sudo env "PATH=$RUNNER_TEMP/bin:$PATH" CI=true ${SEED:+"VITRINE_TEST_SEED=$SEED" SHARE_SEEDS=10} \
            npx -y pnpm@12 test ${{ matrix.tier }} --no-skips
