package io.tempo.app.config;

import picocli.CommandLine.Command;

/** The command {@code tempo config}, which groups the subcommands for configuration files. */
@Command(
        name = "config",
        mixinStandardHelpOptions = true,
        description = "Migrates a configuration file of Tempo 2. -config.verify checks one.",
        subcommands = MigrateCommand.class)
public final class ConfigCommand {}
