package io.tempo.app.client;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.util.Optional;

/** {@code --token} and {@code TEMPO_TOKEN}, for commands that call a server. */
public final class TokenOption {

    @Spec(Spec.Target.MIXEE)
    private CommandSpec spec;

    @Option(
            names = "--token",
            paramLabel = "SECRET",
            description =
                    "the token, if the server requires one (default: TEMPO_TOKEN, which other users"
                            + " cannot see in the list of processes)")
    private String token;

    /** The value of the {@code Authorization} header, if a token was given. */
    public Optional<String> authorization() {
        String secret =
                (token != null ? token : System.getenv().getOrDefault("TEMPO_TOKEN", "")).strip();
        if (secret.isEmpty()) {
            return Optional.empty();
        }
        // The HTTP client's own error would quote the secret.
        if (!secret.chars().allMatch(c -> c > ' ' && c < 0x7F)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "the token has spaces, line breaks or characters that are not ASCII");
        }
        return Optional.of("Bearer " + secret);
    }
}
