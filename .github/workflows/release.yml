# Builds a tag with `tools/dev release` on both architectures, and attaches the files to a draft of a release.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: debian:12
      options: --privileged  # buildah mounts file systems
    steps:
      - run: apt-get update && apt-get install -y --no-install-recommends bzip2 ca-certificates git
      - uses: actions/checkout@v7
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Check that the tag names the source's version
        run: grep -F "project(chronik VERSION ${GITHUB_REF_NAME#v} " CMakeLists.txt
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: tools/dev release
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.runner }}
          path: build/dist

  draft:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          path: built
      - name: Check the files, and join those of both architectures
        run: |
          mkdir dist
          for folder in built/*; do
            (cd "$folder" && sha256sum --check --quiet SHA256SUMS && rm SHA256SUMS)
            cp "$folder"/* dist
          done
          (cd dist && sha256sum -- *) >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag dist/* SHA256SUMS
        env:
          GH_TOKEN: ${{ github.token }}
