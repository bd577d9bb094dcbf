# Builds the kit for a tag such as v1.2, and attaches it to that tag's release.
# It needs the secret MARTLET_RELEASE_KEY, an Ed25519 private key in PEM form. This workflow has never run.
name: kit

on:
  push:
    tags: ["v[0-9]*"]

permissions:
  contents: write

jobs:
  kit:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - name: Build
        env:
          KEY: ${{ secrets.MARTLET_RELEASE_KEY }}
          MARTLET_RELEASE_KEY: ${{ runner.temp }}/release.pem
        run: |
          (umask 077 && printf '%s\n' "$KEY" >"$MARTLET_RELEASE_KEY")
          compose/kit --version "${GITHUB_REF_NAME#v}"
      - name: Publish
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release create "$GITHUB_REF_NAME" --verify-tag --notes "" .martlet/kit/*.tar.gz*
