package io.tempo.app.token;

import picocli.CommandLine.Command;

/** The command {@code tempo token}, which groups the subcommands for access tokens. */
@Command(
        name = "token",
        mixinStandardHelpOptions = true,
        description = "Manages the tokens of auth.tokens_file.",
        subcommands = CreateTokenCommand.class)
public final class TokenCommand {}
