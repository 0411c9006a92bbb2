package io.tempo.core.auth;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jwt.JWTClaimsSet;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.model.TenantId;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * Keycloak's claims are those that version 26.5 issued, set up as {@code docs/security.md} says,
 * without times and ids. The other issuers' follow their documentation.
 */
class ClaimRulesTest {

    private static final String KEYCLOAK =
            "tenants_claim: groups, roles_claim: resource_access.tempo.roles";

    private static ClaimRules rules(boolean multitenancy, String keys) {
        String yaml =
                "auth: {oidc: {issuer: 'https://login.invalid', audience: tempo, %s}}"
                        .formatted(keys);
        return new ClaimRules(
                ConfigLoader.fromYaml(yaml).auth().orElseThrow().oidc().orElseThrow(),
                multitenancy);
    }

    private static Identity identity(String keys, String claims) throws ParseException {
        return rules(true, keys).identity(JWTClaimsSet.parse(claims).getClaims());
    }

    @Test
    void keycloaksAccessTokenOfAUser() throws ParseException {
        Identity ada =
                identity(
                        KEYCLOAK,
                        """
                        {"aud": ["tempo", "account"], "typ": "Bearer", "azp": "grafana",
                         "realm_access": {"roles": ["default-roles-company", "offline_access", "uma_authorization"]},
                         "resource_access": {"tempo": {"roles": ["read"]},
                           "account": {"roles": ["manage-account", "manage-account-links", "view-profile"]}},
                         "scope": "openid email tempo profile", "email_verified": true,
                         "groups": ["/shop"], "preferred_username": "ada", "email": "ada@example.com"}
                        """);
        assertThat(ada.name()).isEqualTo("ada");
        assertThat(ada.grants()).hasToString("[roles [read] for tenants [shop]]");
    }

    @Test
    void keycloaksIdTokenOfAUserInASubgroup() throws ParseException {
        Identity bob =
                identity(
                        KEYCLOAK,
                        """
                        {"aud": ["grafana", "tempo"], "typ": "ID", "azp": "grafana",
                         "resource_access": {"tempo": {"roles": ["read"]}},
                         "groups": ["/bank/shop"], "preferred_username": "bob"}
                        """);
        assertThat(bob.describe())
                .isEqualTo(
                        "it has roles [read] for tenants []; of its claims, groups is [/bank/shop],"
                                + " resource_access.tempo.roles is [read]");
    }

    @Test
    void keycloaksTokenOfACollectorWithAClientIdThatHasDots() throws ParseException {
        Identity collector =
                identity(
                        "tenants_claim: groups, roles_claim:"
                                + " resource_access.tempo.example.com.roles",
                        """
                        {"aud": ["tempo.example.com", "account"], "typ": "Bearer", "azp": "collector",
                         "resource_access": {"tempo": {"roles": ["admin"]}, "tempo.example.com": {"roles": ["write"]}},
                         "email_verified": false, "clientHost": "127.0.0.1", "groups": ["/shop"],
                         "preferred_username": "service-account-collector", "client_id": "collector"}
                        """);
        assertThat(collector.grants()).hasToString("[roles [write] for tenants [shop]]");
    }

    @Test
    void keycloaksIdTokenWithoutTheClientScope() throws ParseException {
        Identity ada = identity(KEYCLOAK, "{\"typ\": \"ID\", \"preferred_username\": \"ada\"}");
        assertThat(ada.describe())
                .endsWith("groups is missing, resource_access.tempo.roles is missing");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    groups                  | 5f1c0d9e-7b1a   | true  | {"groups": ["9a0b-11", "5f1c0d9e-7b1a"]}
                    groups                  | org:Site Team   | true  | {"groups": ["org:Site Team"]}
                    groups                  | /bank/shop      | true  | {"groups": ["/bank/shop"]}
                    groups                  | Team            | false | {"groups": "Site Team"}
                    scp                     | Traces.Read     | true  | {"scp": "User.Read Traces.Read"}
                    hd                      | example.com     | true  | {"hd": "example.com"}
                    hd                      | example.com     | false | {"hd": "example.com.example.org"}
                    email                   | ada@example.com | true  | {"email": "ada@example.com", "email_verified": true}
                    email                   | ada@example.com | false | {"email": "ada@example.com", "email_verified": false}
                    sub                     | system:serviceaccount:shop:otel | true | {"sub": "system:serviceaccount:shop:otel"}
                    kubernetes.io.namespace | shop            | true  | {"kubernetes.io": {"namespace": "shop"}}
                    kubernetes.io.namespace | shop            | false | {"kubernetes.io": "shop"}
                    """)
    void aMappingMatchesWholeValues(String claim, String value, boolean matches, String claims)
            throws ParseException {
        String mapping =
                "mappings: [{claim: %s, values: [other, '%s'], tenants: [shop], roles: [read]}]"
                        .formatted(claim, value);
        assertThat(identity(mapping, claims).grants())
                .hasToString(
                        matches
                                ? "[roles [read] for tenants [shop]]"
                                : "[roles [] for tenants []]");
    }

    @Test
    void mappingsWithOnlyTenantsOrOnlyRolesAddToTheClaims() throws ParseException {
        Identity identity =
                identity(
                        """
                        mappings: [{claim: groups, values: [g1], tenants: [bank]}, \
                          {claim: roles, values: [Tempo.Reader], roles: [read]}]\
                        """,
                        """
                        {"groups": ["g1"], "roles": ["Tempo.Reader"], "tenants": "shop"}
                        """);
        assertThat(identity.grants()).hasToString("[roles [read] for tenants [bank, shop]]");
    }

    @Test
    void withoutMultitenancyAMappingNeedsNoTenants() {
        ClaimRules rules = rules(false, "mappings: [{claim: sub, values: [ada], roles: [read]}]");
        assertThat(rules.identity(Map.of("sub", "ada")).grants())
                .hasToString("[roles [read] for tenants [single-tenant]]");
    }

    @Test
    void withoutMultitenancyATokenOfOtherTenantsIsNotValidForTheSingleTenant() {
        Identity identity = rules(false, "").identity(Map.of("tenants", "shop", "roles", "read"));

        assertThat(identity.has(TenantId.SINGLE_TENANT)).isFalse();
    }

    @Test
    void aClaimWithADottedNameComesBeforeANestedOne() {
        Map<String, Object> claims = Map.of("a.b", "shop", "a", Map.of("b", "bank"));

        assertThat(rules(true, "tenants_claim: a.b").identity(claims).tenants())
                .containsExactly(new TenantId("shop"));
    }

    @Test
    void theRolesOfAMappingWithTenantsDoNotApplyToThoseOfTheClaims() {
        ClaimRules rules =
                rules(
                        true,
                        "mappings: [{claim: sub, values: [ada], tenants: [bank], roles: [admin]}]");

        Identity ada = rules.identity(Map.of("sub", "ada", "tenants", "shop", "roles", "read"));

        assertThat(ada.in(Role.ADMIN).tenants()).containsExactly(new TenantId("bank"));
    }

    @Test
    void aDescriptionIsOneShortLine() {
        List<String> groups =
                IntStream.range(0, 200).mapToObj(i -> "a\nb".repeat(1000) + i).toList();
        assertThat(rules(true, KEYCLOAK).identity(Map.of("groups", groups)).describe())
                .contains("and 190 more]")
                .doesNotContain("\n")
                .hasSizeLessThan(1500);
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    claim: sub, roles: [read]                  | mappings[0]: expected values
                    claim: sub, values: [ada]                  | mappings[0]: expected values, and tenants or roles
                    claim: sub, values: [ada], tenants: [a/b]  | mappings[0].tenants: tenant ID 'a/b'
                    claim: sub, values: [ada], roles: [reader] | reader
                    """)
    void mistakesNameTheirKey(String mapping, String message) {
        assertThatThrownBy(() -> rules(true, "mappings: [{" + mapping + "}]"))
                .hasMessageContainingAll("auth.oidc.mappings[0]", message);
    }
}
