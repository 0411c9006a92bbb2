package io.tempo.core.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.model.TenantId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;

class TokenListTest {

    private static final String HASH = TokenSecrets.sha256("secret");
    private static final TokenList.Token TOKEN =
            new TokenList.Token(
                    new Identity(
                            "null: 1",
                            Set.of(new TenantId("it's"), new TenantId("007"), Identity.ALL_TENANTS),
                            Set.of(Role.READ, Role.ADMIN)),
                    HASH,
                    Instant.parse("2030-01-31T00:00:00Z"));

    @Test
    void theHashIsThatOfSha256sum() {
        assertThat(HASH)
                .isEqualTo("2bb80d537b1da3e38bd30361aa855686bde0eacd7162fef6a25fe97bf527a25b");
    }

    @Test
    void aPrintedTokenIsReadBackAlsoFromAWindowsFile() {
        TokenList list =
                TokenList.parse("f", "\uFEFFtokens:\r\n  - " + TOKEN.toYaml() + "\r\n", true);
        assertThat(list.byHash().values()).containsExactly(TOKEN);
    }

    @Test
    void aDateExpiresAtItsStartInUtc() {
        String entry =
                "{name: a, sha256: %s, tenants: a, roles: read, expires: 2030-01-31}"
                        .formatted(HASH);
        TokenList list = TokenList.parse("f", "tokens: [" + entry + "]", true);
        assertThat(list.byHash().get(HASH).expires()).isEqualTo(TOKEN.expires());
    }

    @Test
    void withoutMultitenancyATokenOfAnotherTenantIsAMistake() {
        String text = "tokens:\n  - {name: a, sha256: " + HASH + ", tenants: [%s], roles: read}";
        assertThatThrownBy(() -> TokenList.parse("f", text.formatted("shop"), false))
                .hasMessageContainingAll("f:2:5", "multitenancy_enabled", "single-tenant");
        for (String tenants : List.of("single-tenant", "shop, single-tenant", "'*'")) {
            assertThat(TokenList.parse("f", text.formatted(tenants), false).byHash()).hasSize(1);
        }
    }

    @Test
    void removingTheLastEntryRevokesIt() {
        assertThat(TokenList.parse("f", "tokens:\n", true).byHash()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    ''                                                              | expected a single key
                    tempo_pasted                                                    | expected a single key
                    tokens: [tempo_pasted]                                          | f:1:10: tokens: expected {name
                    tokens: [{name: a, sha256: tempo_pasted}]                       | f:1:28: sha256: expected the 64
                    tokens: [{name: a, token: tempo_pasted}]                        | f:1:20: tokens: unknown key
                    tokens: [{name: a, sha256: HASH, roles: [read]}]                | tenants is missing
                    tokens: [{name: a, sha256: HASH, tenants: [a/b], roles: read}]  | expected tenant ids
                    tokens: [{name: a, sha256: HASH, tenants: a, roles: [root]}]    | expected write, read or admin
                    tokens: [{name: a, sha256: HASH, tenants: a, roles: read, expires: 5d}] | expected a date
                    tokens: [&a {name: a, sha256: HASH, tenants: a, roles: read}, *a] | the same hash
                    """)
    void mistakesAreLocatedWithoutQuotingValues(String text, String message) {
        assertThatThrownBy(() -> TokenList.parse("f", text.replace("HASH", HASH), true))
                .isInstanceOf(ConfigException.class)
                .hasMessageContaining(message)
                .hasMessageNotContaining("pasted");
    }

    @Test
    void aDamagedFileIsReadOrRefusedWithItsName() {
        Random random = new Random(37);
        String whole = "tokens:\n  - " + TOKEN.toYaml() + "\n";
        String damage = "{}[]:,'\"&*!#|>-?% \n\t\0x0";
        for (int i = 0; i < 2000; i++) {
            StringBuilder text = new StringBuilder(whole);
            text.setCharAt(
                    random.nextInt(text.length()), damage.charAt(random.nextInt(damage.length())));
            text.setLength(i % 4 == 0 ? random.nextInt(text.length()) : text.length());
            try {
                assertThat(TokenList.parse("f", text.toString(), true).byHash()).hasSizeLessThan(2);
            } catch (ConfigException e) {
                assertThat(e).hasMessageStartingWith("f:");
            }
        }
    }
}
