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
     * @param rolesClaim the path of the claim that lists a token's roles
     */
    public record Oidc(
            String issuer,
            String audience,
            String jwksUrl,
            String caFile,
            String tenantsClaim,
            String rolesClaim,
            List<ClaimMapping> mappings) {}

    /**
     * An item of {@code auth.oidc.mappings}: what a token gets whose claim has one of the values.
     */
    public record ClaimMapping(
            String claim, List<String> values, List<String> tenants, List<String> roles) {}

    /** Reads the block. */
    public static AuthConfig of(Section s) {
        return ConfigBinder.bind(AuthConfig.class, s);
    }

    /** Whether clients need a token. */
    public boolean requiresTokens() {
        return !tokensFile.isEmpty() || oidc.isPresent();
    }
}
