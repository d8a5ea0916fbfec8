# A complete configuration for one cluster with the default ports: prometheus --config.file prometheus.yml
scrape_configs:
  - job_name: redoubt
    scrape_interval: 5s
    static_configs:
      - targets: ["127.0.0.1:7403"]
        # With several clusters, add a target with its own name for each.
        labels: { cell: main }
rule_files: [redoubt.rules.yml]
