package io.tempo.app.config;

import picocli.CommandLine.Command;

/** {@code tempo config}. */
@Command(
        name = "config",
        mixinStandardHelpOptions = true,
        description = "Migrates a configuration file of Tempo 2. -config.verify checks one.",
        subcommands = MigrateCommand.class)
public final class ConfigCommand {}
