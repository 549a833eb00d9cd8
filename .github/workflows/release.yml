# Publishes the npm package and the container image when a tag such as v1.2.3 is pushed.
name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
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
          HAS_NPM_TOKEN: ${{ secrets.NPM_TOKEN != '' }}
          IMAGE: ${{ vars.IMAGE }}
        run: |
          [ "$HAS_NPM_TOKEN" = true ] || { echo "::error::Set the secret NPM_TOKEN."; exit 1; }
          [[ "$IMAGE" == */* && "$IMAGE" == "${IMAGE,,}" ]] ||
            { echo "::error::Set the variable IMAGE to REGISTRY/OWNER/NAME in lower case, not '$IMAGE'."; exit 1; }

  ci:
    needs: version
    uses: ./.github/workflows/ci.yml

  # Last, because a pushed image can be pushed again, but an npm version cannot.
  npm:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: read
      # npm records which workflow and commit built the package.
      id-token: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-node@v6
        with:
          node-version: 24
      # npm rejects the provenance unless the manifest names the repository that runs the workflow.
      - run: npm pkg set "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npx -y pnpm@12 package
      - name: Publish the tarball
        env:
          NPM_TOKEN: ${{ secrets.NPM_TOKEN }}
        run: |
          registry=$(npm config get registry)
          npm config set "${registry#https:}:_authToken" "$NPM_TOKEN"
          # A version such as 1.2.3-rc.1 must not become the default installation.
          case "$GITHUB_REF_NAME" in *-*) channel=next ;; *) channel=latest ;; esac
          npm publish "./dist/vitrine-${GITHUB_REF_NAME#v}.tgz" --provenance --access public --tag "$channel"

  image:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Build and push the image
        env:
          IMAGE: ${{ vars.IMAGE }}
          USERNAME: ${{ secrets.IMAGE_USERNAME || github.actor }}
          PASSWORD: ${{ secrets.IMAGE_PASSWORD || github.token }}
        run: |
          case "$GITHUB_REF_NAME" in *-*) channel=next ;; *) channel=latest ;; esac
          docker build --file apps/vitrine/Dockerfile --tag "$IMAGE:${GITHUB_REF_NAME#v}" --tag "$IMAGE:$channel" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" .
          printenv PASSWORD | docker login "${IMAGE%%/*}" --username "$USERNAME" --password-stdin
          docker push --all-tags "$IMAGE"
