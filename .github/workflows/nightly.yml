name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          package-manager-cache: false
          node-version-file: .nvmrc
      - name: List the parts that npm test leaves out
        id: list
        run: |
          all=$(node tooling/test/run.mjs --release --list --json)
          usual=$(node tooling/test/run.mjs --list --json)
          parts=$(jq -cn --argjson all "$all" --argjson usual "$usual" '$all.parts - $usual.parts')
          echo "parts=$parts" >> "$GITHUB_OUTPUT"

  part:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
        exclude:
          # They need a Debian 12 host (e2e/kubernetes/README.md).
          - part: kubernetes
          - part: kubernetes-upgrade
    uses: ./.github/workflows/suite.yml
    with:
      parts: ${{ matrix.part }}
