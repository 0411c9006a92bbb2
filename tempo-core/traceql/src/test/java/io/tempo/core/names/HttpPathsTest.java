package io.tempo.core.names;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class HttpPathsTest {

    @ParameterizedTest
    @CsvSource({
        "/basket, /basket, /basket, true",
        "/api/orders/17, /orders/17, /orders/{id}, true",
        "/orders/17, /17, /{id}, true",
        "/basket, /shop/basket, /shop/basket, true",
        "/shop/orders/17, /v2/orders/17, /v2/orders/:id, true",
        "/api/orders/17, /orders/{id}, /orders/{id}, true",
        "/shop/, /, /, true",
        "/orders/17, /session, /session, false",
        "/orders/17, /stock/17, /stock/17, false",
        "/users/alice, /profiles/alice, /profiles/{name}, false",
        "/orders/17, /stock/{id}, /stock/{id}, false",
        "/obsession, /session, /session, false",
        "/orders/17, /items:search, /items:search, false",
        "/orders/17, /, /, false"
    })
    void aForwardedPathEndsLikeTheOneThatWasAskedFor(
            String asked, String served, String route, boolean expected) {
        assertThat(HttpPaths.isForwarded(asked, served, route)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource({
        "/, true",
        "ingress, true",
        "web:80/*, true",
        "GET /shop/*, true",
        "GET /orders/*, false",
        "/orders/, false",
        "shop.Orders/Push, false"
    })
    void aLocationCoversOnlyTheRoutesBelowIt(String proxySpan, boolean expected) {
        assertThat(HttpPaths.mayCover(proxySpan, "GET /shop/basket")).isEqualTo(expected);
    }
}
