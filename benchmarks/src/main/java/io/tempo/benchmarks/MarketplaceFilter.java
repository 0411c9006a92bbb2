package io.tempo.benchmarks;

/** A query with which someone opens the pages. */
enum MarketplaceFilter {
    NONE("no filter", ""),
    SERVICE("a service", "{ resource.service.name = \"" + MarketplaceTraffic.SERVICE + "\" }"),
    MERCHANT("a merchant", "{ span.merchant.id = \"" + MarketplaceTraffic.MERCHANT + "\" }");

    final String label;
    final String query;

    MarketplaceFilter(String label, String query) {
        this.label = label;
        this.query = query;
    }

    boolean matches(String service, String merchant) {
        return switch (this) {
            case NONE -> true;
            case SERVICE -> service.equals(MarketplaceTraffic.SERVICE);
            case MERCHANT -> merchant.equals(MarketplaceTraffic.MERCHANT);
        };
    }
}
