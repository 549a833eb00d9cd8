# Publishes the image, the npm package, the wheels and the archives when a tag such as v1.2.3 is pushed.
# npm and PyPI trust this file's name and the environment `release`; CONTRIBUTING.md has the setup.
name: Release

on:
  push:
    tags: ["v*"]

permissions: {}

env:
  # A version such as 1.2.3-rc.1 must not become the default installation.
  CHANNEL: ${{ contains(github.ref_name, '-') && 'next' || 'latest' }}

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Check that the tag matches the package's version
        run: |
          version=$(jq -r .version package.json)
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has $version. Make them match."
            exit 1
          fi
      # A published version cannot be replaced, so the settings are checked before anything is published.
      - name: Check the settings for publishing
        env:
          IMAGE: ${{ vars.IMAGE }}
        run: |
          [[ "$IMAGE" == */* && "$IMAGE" == "${IMAGE,,}" ]] ||
            { echo "::error::Set the variable IMAGE to REGISTRY/OWNER/NAME in lower case, not '$IMAGE'."; exit 1; }

  ci:
    needs: version
    permissions:
      contents: read
    uses: ./.github/workflows/ci.yml

  # This job runs the dependencies' code, so it may not publish. The later jobs publish the files that it tested.
  build:
    needs: version
    strategy:
      matrix:
        include:
          - { arch: x64, runner: ubuntu-24.04 }
          - { arch: arm64, runner: ubuntu-24.04-arm }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    permissions:
      contents: read
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      # npm rejects the provenance unless the manifest names the repository that runs the workflow.
      - run: npm pkg set "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npx -y pnpm@12 package --standalone
      # Outside the checkout, whose node_modules would hide a missing module.
      - name: Test the tarball, the archive and the wheel
        working-directory: ${{ runner.temp }}
        run: |
          mkdir tarball archive
          npm install --global --prefix "$PWD/tarball" "$GITHUB_WORKSPACE"/dist/*.tgz
          tar -xzf "$GITHUB_WORKSPACE"/dist/*.tar.gz -C archive --strip-components 1
          python3 -m venv wheel
          wheel/bin/pip install "$GITHUB_WORKSPACE"/dist/*.whl
          for form in tarball archive wheel; do
            "$GITHUB_WORKSPACE/.github/smoke-test" "$PWD/$form/bin/vitrine" "${GITHUB_REF_NAME#v}"
          done
      - name: Build and test the image
        run: |
          docker build --file apps/vitrine/Dockerfile --tag "vitrine:$ARCH" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          docker run --rm --volume "$PWD/.github/smoke-test:/smoke-test:ro" "vitrine:$ARCH" \
            bash /smoke-test vitrine "${GITHUB_REF_NAME#v}"
          docker run --detach --name kafka "vitrine:$ARCH"
          timeout 120 sh -c 'until docker exec kafka vitrine container --health-check; do sleep 1; done' ||
            { docker logs kafka; exit 1; }
          docker stop kafka
          docker save --output "dist/image-$ARCH.tar" "vitrine:$ARCH"
      - uses: actions/upload-artifact@v6
        with: { name: "image-${{ matrix.arch }}", path: dist/image-*.tar, if-no-files-found: error }
      - uses: actions/upload-artifact@v6
        with: { name: "package-archive-${{ matrix.arch }}", path: dist/*.tar.gz, if-no-files-found: error }
      - uses: actions/upload-artifact@v6
        with: { name: "package-wheel-${{ matrix.arch }}", path: dist/*.whl, if-no-files-found: error }
      # The tarball has no native code.
      - uses: actions/upload-artifact@v6
        if: matrix.arch == 'x64'
        with: { name: package-npm, path: dist/*.tgz, if-no-files-found: error }

  # First, because an image can be pushed again, but a version on npm or PyPI cannot.
  image:
    needs: [ci, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    environment: release
    permissions:
      packages: write
    steps:
      - uses: actions/download-artifact@v7
        with: { pattern: image-*, merge-multiple: true }
      - name: Push both architectures under one tag
        env:
          IMAGE: ${{ vars.IMAGE }}
          USERNAME: ${{ secrets.IMAGE_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.IMAGE_PASSWORD || github.token }}
        run: |
          tag=$IMAGE:${GITHUB_REF_NAME#v}
          printenv PASSWORD | docker login "${IMAGE%%/*}" --username "$USERNAME" --password-stdin
          for arch in x64 arm64; do
            docker load --input "image-$arch.tar"
            docker tag "vitrine:$arch" "$tag-$arch"
            docker push "$tag-$arch"
          done
          docker buildx imagetools create --tag "$tag" --tag "$IMAGE:$CHANNEL" "$tag-x64" "$tag-arm64"

  # Only an existing package can have a trusted publisher, so this job is off until a first version is on npm.
  npm:
    if: vars.PUBLISH_TO_NPM == 'true'
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/setup-node@v6
        with:
          node-version: 26
          package-manager-cache: false
      - uses: actions/download-artifact@v7
        with: { name: package-npm }
      # Staging needs npm 11.15 or newer. Trusted publishing adds the provenance.
      - name: Stage the tarball for a maintainer's approval
        run: |
          npx -y npm@12.2.3 stage publish "./vitrine-${GITHUB_REF_NAME#v}.tgz" --access public --tag "$CHANNEL"
          echo "::notice::To publish on npm, run 'npm stage list vitrine' and 'npm stage approve ID'."

  # The name `vitrine` on PyPI belongs to another project, so this job is off until the wheel has a name there.
  pypi:
    if: vars.PUBLISH_TO_PYPI == 'true'
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with: { pattern: package-wheel-*, merge-multiple: true, path: dist }
      - uses: pypa/gh-action-pypi-publish@release/v1

  github:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    environment: release
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with: { pattern: package-*, merge-multiple: true }
      - name: Create the release, with the files and their checksums
        env:
          GH_TOKEN: ${{ github.token }}
          PRERELEASE: ${{ env.CHANNEL == 'next' }}
        run: |
          sha256sum vitrine-* > SHA256SUMS
          gh release create "$GITHUB_REF_NAME" vitrine-* SHA256SUMS --repo "$GITHUB_REPOSITORY" \
            --verify-tag --generate-notes --prerelease="$PRERELEASE"
