package io.tempo.benchmarks;

/** A query with which someone opens the pages. */
enum MarketFilter {
    NONE("no filter", ""),
    SERVICE("a service", "{ resource.service.name = \"" + Marketplace.SERVICE + "\" }"),
    MERCHANT("a merchant", "{ span.merchant.id = \"" + Marketplace.MERCHANT + "\" }");

    final String label;
    final String query;

    MarketFilter(String label, String query) {
        this.label = label;
        this.query = query;
    }

    boolean matches(String service, String merchant) {
        return switch (this) {
            case NONE -> true;
            case SERVICE -> service.equals(Marketplace.SERVICE);
            case MERCHANT -> merchant.equals(Marketplace.MERCHANT);
        };
    }
}
