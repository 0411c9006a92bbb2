package io.tempo.app.token;

import picocli.CommandLine.Command;

/** {@code tempo token}. */
@Command(
        name = "token",
        mixinStandardHelpOptions = true,
        description = "Manages the tokens of auth.tokens_file.",
        subcommands = CreateTokenCommand.class)
public final class TokenCommand {}
