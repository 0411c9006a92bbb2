# SECURITY.md gives the reasons.
ignore:
  - {vulnerability: CVE-2026-121821, include-aliases: true, package: {version: 1.36.0}}
  - {vulnerability: CVE-2026-121823, include-aliases: true, package: {version: 1.36.0}}
  - {vulnerability: CVE-2026-121824, include-aliases: true, package: {version: 1.36.0}}
