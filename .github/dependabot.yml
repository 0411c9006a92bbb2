version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /lint, /tempo-junit/example]
    schedule: {interval: weekly}
    groups:
      libraries:
        update-types: [minor, patch]
    # The pom.xml files give the reasons.
    ignore:
      - {dependency-name: "net.jqwik:*", versions: ["[1.10,)"]}
      - {dependency-name: "org.webjars.npm:preact", versions: ["[10.26.5,10.28.1]"]}
  - package-ecosystem: docker
    directory: /docker
    schedule: {interval: weekly}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
