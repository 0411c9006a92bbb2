package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;
import io.tempo.core.config.schema.Section;

import java.util.List;
import java.util.Optional;

/**
 * Block {@code auth}: the credentials that requests need.
 *
 * @param tokensFile path of the file with hashes of tokens; "" for none
 * @param oidc the issuer whose JSON Web Tokens are accepted
 * @param internalToken the secret that components and peers share
 * @param internalTokenFile path of a file with such secrets, one per line; "" for none
 * @param protectMetrics whether {@code /metrics} needs a token
 */
public record AuthConfig(
        String tokensFile,
        Optional<Oidc> oidc,
        Secret internalToken,
        String internalTokenFile,
        boolean protectMetrics) {

    /**
     * Block {@code auth.oidc}.
     *
     * @param issuer the value that claim {@code iss} must have
     * @param audience a value that claim {@code aud} must have
     * @param jwksUrl address of the issuer's keys; "" to find it by OpenID Connect Discovery
     * @param caFile authorities that sign the issuer's certificate; "" for those that Java trusts
     * @param tenantsClaim name of a claim, or a path of names joined by dots
     * @param rolesClaim likewise
     */
    public record Oidc(
            String issuer,
            String audience,
            String jwksUrl,
            String caFile,
            String tenantsClaim,
            String rolesClaim,
            List<ClaimMapping> mappings) {

        static Oidc of(Section s) {
            return new Oidc(
                    s.text("issuer"),
                    s.text("audience"),
                    s.text("jwks_url"),
                    s.text("ca_file"),
                    s.text("tenants_claim"),
                    s.text("roles_claim"),
                    s.list("mappings", ClaimMapping::of));
        }
    }

    /**
     * An item of {@code auth.oidc.mappings}: what a token gets whose claim has one of the values.
     */
    public record ClaimMapping(
            String claim, List<String> values, List<String> tenants, List<String> roles) {

        static ClaimMapping of(Section s) {
            return new ClaimMapping(
                    s.text("claim"), s.texts("values"), s.texts("tenants"), s.texts("roles"));
        }
    }

    /** Reads the block. */
    public static AuthConfig of(Section s) {
        return new AuthConfig(
                s.text("tokens_file"),
                s.optional("oidc").map(Oidc::of),
                s.secret("internal_token"),
                s.text("internal_token_file"),
                s.bool("protect_metrics"));
    }

    /** Whether clients need a token. */
    public boolean requiresTokens() {
        return !tokensFile.isEmpty() || oidc.isPresent();
    }
}
