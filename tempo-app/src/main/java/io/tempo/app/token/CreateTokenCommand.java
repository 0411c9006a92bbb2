package io.tempo.app.token;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.TimeExpression;
import io.tempo.core.auth.Identity;
import io.tempo.core.auth.Role;
import io.tempo.core.auth.TokenList;
import io.tempo.core.auth.TokenSecrets;
import io.tempo.core.model.TenantId;

import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.PrintWriter;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;

/** {@code tempo token create}. Explanations go to standard error, so that scripts get two lines. */
@Command(
        name = "create",
        mixinStandardHelpOptions = true,
        description = "Prints a new secret, and the line for auth.tokens_file with its hash.")
final class CreateTokenCommand implements Runnable {

    @Spec private CommandSpec spec;

    @Option(
            names = "--name",
            required = true,
            paramLabel = "NAME",
            description = "the token's name in logs")
    private String name;

    @Option(
            names = "--role",
            required = true,
            split = ",",
            paramLabel = "ROLE",
            description = "write, read or admin")
    private List<String> roles;

    @Option(
            names = {"--tenant", "--tenants"},
            split = ",",
            defaultValue = "single-tenant",
            paramLabel = "ID",
            description = "its tenants; '*' for all (default: ${DEFAULT-VALUE})")
    private List<String> tenants;

    @Option(
            names = "--expires",
            paramLabel = "DURATION",
            description = "its lifetime, such as 90d (default: unlimited)")
    private String lifetime;

    @Override
    public void run() {
        if (!TokenList.NAME.matcher(name).matches()) {
            throw usageError("--name takes " + TokenList.NAME_RULE);
        }
        String secret = TokenSecrets.generate();
        TokenList.Token token =
                new TokenList.Token(
                        new Identity(name, tenantIds(), roles()),
                        TokenSecrets.sha256(secret),
                        expiry());
        print("The secret. It is stored nowhere and cannot be shown again:", secret);
        print("Add this line below \"tokens:\" in auth.tokens_file:", "  - " + token.toYaml());
    }

    private Set<Role> roles() {
        return roles.stream()
                .map(role ->
                        Role.named(role.toLowerCase(Locale.ROOT))
                                .orElseThrow(() ->
                                        usageError(
                                                "--role takes write, read or admin:"
                                                        + " got "
                                                        + Cells.clean(role))))
                .collect(Collectors.toSet());
    }

    private Set<TenantId> tenantIds() {
        try {
            return tenants.stream().map(TenantId::new).collect(Collectors.toSet());
        } catch (IllegalArgumentException e) {
            throw usageError("--tenant takes tenant ids or '*': " + Cells.clean(e.getMessage()));
        }
    }

    private Instant expiry() {
        if (lifetime == null) {
            return Instant.MAX;
        }
        return TimeExpression.duration(lifetime)
                .filter(Duration::isPositive)
                .map(duration -> Instant.now().plus(duration).truncatedTo(ChronoUnit.SECONDS))
                .orElseThrow(() ->
                        usageError(
                                "--expires takes a duration such as 90d: got "
                                        + Cells.clean(lifetime)));
    }

    private void print(String explanation, String line) {
        PrintWriter err = spec.commandLine().getErr();
        PrintWriter out = spec.commandLine().getOut();
        err.println(explanation);
        err.flush();
        out.println(line);
        out.flush();
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
