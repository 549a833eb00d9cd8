name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: ./.github/actions/toolchains
      # Entries are named by their inputs, so an older cache is safe to start from.
      - uses: actions/cache@v5
        with:
          path: ${{ runner.temp }}/vitrine-tests
          key: tests-ubuntu-24.04-${{ hashFiles('pnpm-lock.yaml', 'e2e/**', '!e2e/node_modules/**') }}
          restore-keys: tests-ubuntu-24.04-
      # .ci/run needs root to install Debian packages.
      - name: Run the quick and full tiers
        run: |
          sudo git config --system --add safe.directory '*'
          sudo env "PATH=$PATH" "VITRINE_TEST_CACHE=$RUNNER_TEMP/vitrine-tests" CI=true .ci/run
      - name: Make the test cache readable for saving
        run: sudo chown -R "$USER" "$RUNNER_TEMP/vitrine-tests"

  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - name: Build on the official base images, and run under Docker
        run: |
          docker compose -f apps/vitrine/compose.yaml up --build --wait
          docker compose -f apps/vitrine/compose.yaml run --rm kafka \
            kafka-topics --bootstrap-server kafka:19092 --create --topic orders
          docker compose -f apps/vitrine/compose.yaml down --volumes
      - name: Check the start scripts, and replay Testcontainers
        run: |
          sudo apt-get update
          sudo apt-get install --yes buildah debootstrap debian-archive-keyring
          sudo env "PATH=$PATH" npx -y pnpm@12 image

  platforms:
    name: platforms (${{ matrix.os }})
    strategy:
      fail-fast: false
      matrix:
        # Set `blocking` to true once a platform has passed. Until then, its failure stops neither CI nor a release.
        include:
          - { os: macos-15, blocking: false }
          - { os: windows-2025, blocking: false }
    runs-on: ${{ matrix.os }}
    continue-on-error: ${{ !matrix.blocking }}
    # Above the sum of the steps' limits, because a job that times out is cancelled, which would stop a release.
    timeout-minutes: 100
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - run: npx -y pnpm@12 check
        timeout-minutes: 15
      - name: Start and stop a cluster in the checkout
        timeout-minutes: 5
        run: |
          npx -y pnpm@12 start --port 0 --detach
          npx -y pnpm@12 vitrine down
      - name: Install from the tarball and from the git URL, and run the smoke test
        timeout-minutes: 25
        run: |
          npx -y pnpm@12 package
          tarball=$(node -p 'path.resolve(fs.globSync("dist/*.tgz")[0])')
          url="git+$(node -p 'url.pathToFileURL(".").href')#$GITHUB_SHA"
          for source in "$tarball" "$url"; do
            project=$(mktemp -d)
            (cd "$project" && echo '{}' > package.json && npm install --allow-git=root "$source")
            node e2e/tests/package/platforms/main.ts "$project"
          done
      # Many of these tests use POSIX signals, file modes and shells.
      - name: Run the quick tier, and the full tier's unit and browser tests
        if: runner.os != 'Windows'
        timeout-minutes: 40
        run: |
          npx -y pnpm@12 --dir e2e exec playwright install chromium
          npx -y pnpm@12 test
          npx -y pnpm@12 test full unit sim browser --skip-quick
      - name: Report a result that does not block
        if: ${{ !cancelled() && !matrix.blocking }}
        env:
          PLATFORM: ${{ matrix.os }}
          STATUS: ${{ job.status }}
        run: |
          if [ "$STATUS" = success ]; then
            level=notice message="$PLATFORM passed. Set 'blocking: true' for it in ci.yml."
          else
            level=warning message="$PLATFORM failed. It blocks neither CI nor a release until it has passed once."
          fi
          echo "::$level::$message"
          echo "$message" >> "$GITHUB_STEP_SUMMARY"
