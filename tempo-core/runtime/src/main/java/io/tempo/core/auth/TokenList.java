package io.tempo.core.auth;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.YamlDocument;
import io.tempo.core.config.schema.YamlNode;
import io.tempo.core.model.TenantId;

import java.time.Instant;
import java.time.LocalDate;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeParseException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The content of a tokens file, whose format {@code docs/security.md} describes. Error messages
 * quote no values, because a secret may have been pasted into the file by mistake.
 *
 * @param byHash tokens by {@link TokenSecrets#sha256} of their secrets
 */
public record TokenList(Map<String, Token> byHash) {

    /** The syntax of a token's name. */
    public static final Pattern NAME = Pattern.compile("[\\p{L}\\p{N}][\\p{L}\\p{N} ._@:/-]{0,99}");

    /** {@link #NAME} in words. */
    public static final String NAME_RULE = "up to 100 letters, digits, spaces and . _ @ : / -";

    private static final Pattern HASH = Pattern.compile("[0-9a-f]{64}");
    private static final List<String> KEYS =
            List.of("name", "sha256", "tenants", "roles", "expires");

    /**
     * One entry of the file.
     *
     * @param expires {@link Instant#MAX} for never
     */
    public record Token(Identity identity, String sha256, Instant expires) {

        /** The entry as a YAML mapping on one line. */
        public String toYaml() {
            return "{name: %s, sha256: '%s', tenants: [%s], roles: [%s]%s}"
                    .formatted(
                            quoted(identity.name()),
                            sha256,
                            identity.tenants().stream()
                                    .sorted()
                                    .map(tenant -> quoted(tenant.value()))
                                    .collect(Collectors.joining(", ")),
                            identity.roles().stream()
                                    .sorted()
                                    .map(Role::toString)
                                    .collect(Collectors.joining(", ")),
                            expires.equals(Instant.MAX) ? "" : ", expires: '" + expires + "'");
        }

        private static String quoted(String text) {
            return "'" + text.replace("'", "''") + "'";
        }
    }

    /**
     * Parses a file.
     *
     * @param source the file's name in messages
     * @param multitenancy if false, a token that lacks the only tenant is a mistake
     * @throws ConfigException with the line and column of the first mistake
     */
    public static TokenList parse(String source, String text, boolean multitenancy) {
        YamlNode root = YamlDocument.parseAny(source, text);
        // An empty file is an error: it is what a reader sees while the file is being rewritten.
        if (!(root instanceof YamlNode.Mapping file)
                || file.entries().size() != 1
                || file.get("tokens") == null) {
            throw wrong(root.position(), "", "expected a single key, tokens, with a list");
        }
        Map<String, Token> tokens = new HashMap<>();
        for (YamlNode entry : items(file.get("tokens"))) {
            Token token = token(entry);
            if (!multitenancy && !token.identity().has(TenantId.SINGLE_TENANT)) {
                throw wrong(
                        entry.position(),
                        "tenants",
                        "this token is valid for no data, because all data belongs to the tenant"
                                + " single-tenant. Set multitenancy_enabled: true to keep tenants"
                                + " apart, or give the token tenants: [single-tenant]");
            }
            if (tokens.put(token.sha256(), token) != null) {
                throw wrong(entry.position(), "sha256", "an earlier token has the same hash");
            }
        }
        return new TokenList(Map.copyOf(tokens));
    }

    /**
     * Refuses a file that ends after {@code tokens:}, as one does that is half written.
     *
     * @throws ConfigException unless the key has a list
     */
    static void requireExplicitList(String source, String text) {
        YamlNode.Mapping file = YamlDocument.parse(source, text);
        if (!(file.get("tokens") instanceof YamlNode.Sequence)) {
            throw wrong(file.position(), "tokens", "has no list; to revoke all, write tokens: []");
        }
    }

    private static Token token(YamlNode node) {
        if (!(node instanceof YamlNode.Mapping entry)) {
            throw wrong(node.position(), "tokens", "expected {name, sha256, tenants, roles}");
        }
        for (YamlNode.Entry key : entry.entries()) {
            if (!KEYS.contains(key.key())) {
                throw wrong(key.position(), "tokens", "unknown key; expected one of " + KEYS);
            }
        }
        String name = value(required(entry, "name"), "name", NAME_RULE, t -> matching(NAME, t));
        String hash =
                value(
                        required(entry, "sha256"),
                        "sha256",
                        "the 64 hexadecimal digits of the secret's hash, not the secret",
                        text -> matching(HASH, text.toLowerCase(Locale.ROOT)));
        Set<TenantId> tenants = values(entry, "tenants", "tenant ids, or '*'", TenantId::new);
        Set<Role> roles =
                values(
                        entry,
                        "roles",
                        "write, read or admin",
                        text -> Role.named(text).orElseThrow(IllegalArgumentException::new));
        YamlNode expires = entry.get("expires");
        return new Token(
                new Identity(name, tenants, roles),
                hash,
                expires == null
                        ? Instant.MAX
                        : value(
                                expires,
                                "expires",
                                "a date or a time, such as 2030-01-31 or 2030-01-31T12:00:00Z",
                                TokenList::time));
    }

    private static YamlNode required(YamlNode.Mapping entry, String key) {
        YamlNode value = entry.get(key);
        if (value == null || items(value).isEmpty()) {
            throw wrong(entry.position(), key, "is missing or empty");
        }
        return value;
    }

    /** The items of a list; a single value counts as a list of one. */
    private static List<YamlNode> items(YamlNode node) {
        return switch (node) {
            case YamlNode.Sequence list -> list.items();
            case YamlNode.Scalar scalar when scalar.isNull() -> List.of();
            default -> List.of(node);
        };
    }

    private static <T> Set<T> values(
            YamlNode.Mapping entry, String key, String expected, Function<String, T> parser) {
        Set<T> values = new HashSet<>();
        for (YamlNode item : items(required(entry, key))) {
            values.add(value(item, key, expected, parser));
        }
        return values;
    }

    private static <T> T value(
            YamlNode node, String key, String expected, Function<String, T> parser) {
        try {
            return parser.apply(node instanceof YamlNode.Scalar scalar ? scalar.text() : "");
        } catch (IllegalArgumentException | DateTimeParseException e) {
            throw wrong(node.position(), key, "expected " + expected);
        }
    }

    private static String matching(Pattern syntax, String text) {
        if (!syntax.matcher(text).matches()) {
            throw new IllegalArgumentException();
        }
        return text;
    }

    private static Instant time(String text) {
        return text.contains("T")
                ? OffsetDateTime.parse(text).toInstant()
                : LocalDate.parse(text).atStartOfDay(ZoneOffset.UTC).toInstant();
    }

    private static ConfigException wrong(Position position, String key, String message) {
        return ConfigException.of(position, key, message);
    }
}
