package io.tempo.querier.remote;

import io.tempo.core.config.QuerierConfig;

import java.util.Arrays;
import java.util.List;

/** The configured addresses of query-frontends. */
public final class FrontendAddresses {

    private FrontendAddresses() {}

    /**
     * The addresses, as {@link DnsResolver} takes them, without looking them up; none if none is
     * configured.
     *
     * @throws IllegalArgumentException naming the key and what is expected
     */
    public static List<String> of(QuerierConfig.FrontendWorker worker) {
        List<String> addresses =
                Arrays.stream(worker.frontendAddress().split(","))
                        .map(String::strip)
                        .filter(address -> !address.isEmpty())
                        .toList();
        for (String address : addresses) {
            try {
                DnsResolver.check(address);
            } catch (IllegalArgumentException e) {
                throw new IllegalArgumentException(
                        "querier.frontend_worker.frontend_address: " + e.getMessage(), e);
            }
        }
        return addresses;
    }
}
