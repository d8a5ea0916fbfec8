# Runs the test suite, or some of its parts, on one runner. test.yml and nightly.yml call it.
name: Suite

on:
  workflow_call:
    inputs:
      parts:
        description: Parts of the long suite, separated by commas. Without it, `npm test` runs.
        type: string
        default: ""

permissions:
  contents: read

jobs:
  run:
    name: ${{ inputs.parts || 'npm test' }}
    runs-on: ubuntu-24.04
    # More than the set-up and the longest part in tooling/test/parts.mjs, so that a part that hangs is reported by name.
    timeout-minutes: 260
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests build earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          package-manager-cache: false
          node-version-file: .nvmrc
      # Some parts install programs from conda-forge, such as the Node.js of an earlier release.
      - uses: mamba-org/setup-micromamba@v3
        if: inputs.parts != ''
      - name: Install the sandbox and promtool
        run: |
          sudo apt-get -qq update
          sudo apt-get -qq install -y --no-install-recommends bubblewrap prometheus
          sudo systemctl stop prometheus
      - name: Allow user namespaces
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # Separation and the test hosts need root, and separated servers must be able to reach the checkout.
      - name: Run the tests as root
        env:
          PARTS: ${{ inputs.parts }}
        run: |
          sudo cp -r "$GITHUB_WORKSPACE" /opt/redoubt
          flags=()
          [ -z "$PARTS" ] || flags=(--full --parts "$PARTS")
          sudo -H env "PATH=$PATH" /opt/redoubt/.ci/run "${flags[@]}"
