package io.tempo.core.client;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;

/** Creates Armeria's connection pools for servers whose address may change. */
public final class ClientFactories {

    private static final int MAX_DNS_TTL_SECONDS = 5;

    private ClientFactories() {}

    /**
     * A builder whose clients follow a name to a new address within seconds. By default Armeria
     * keeps an address for its record's TTL, which is ten minutes under Docker.
     */
    public static ClientFactoryBuilder builder() {
        return ClientFactory.builder()
                .domainNameResolverCustomizer(
                        // Without the refresh, an idle client sends no DNS queries.
                        dns -> dns.ttl(1, MAX_DNS_TTL_SECONDS).enableAutoRefresh(false));
    }
}
