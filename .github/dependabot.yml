version: 2
updates:
  - package-ecosystem: maven
    directories: [/, /lint, /tempo-junit/example]
    schedule: {interval: weekly}
    groups:
      libraries:
        update-types: [minor, patch]
  - package-ecosystem: docker
    directory: /docker
    schedule: {interval: weekly}
  - package-ecosystem: github-actions
    directory: /
    schedule: {interval: monthly}
