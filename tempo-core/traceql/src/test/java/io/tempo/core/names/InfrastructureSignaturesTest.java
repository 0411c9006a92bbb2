package io.tempo.core.names;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;

import org.junit.jupiter.api.Named;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Each rule, with what it must match and with ordinary names that resemble these. */
class InfrastructureSignaturesTest {

    private static final Splitter NAMES = Splitter.on('|');

    static Stream<Arguments> rules() {
        return Stream.of(
                rule(
                        "isProbeAgent",
                        InfrastructureSignatures::isProbeAgent,
                        "kube-probe/1.33|ELB-HealthChecker/2.0|Prometheus/3.1|Consul Health"
                                + " Check|otelcol-contrib/0.120|Mozilla/5.0+(compatible;"
                                + " UptimeRobot/2.0)",
                        "okhttp/4.12.0|curl/8.5.0|HealthCheck/2.1"
                            + " CFNetwork/1490|AlwaysOnVPN/3|PrometheusGame/1|AlloyBank/4|vmagentur/1"),
                rule(
                        "isToolAgent",
                        InfrastructureSignatures::isToolAgent,
                        "curl/8.5.0|Wget|Wget/1.21.4|Go-http-client/1.1|Python-urllib/3.12|HealthCheck/1.0|-",
                        "okhttp/4.12.0|Mozilla/5.0|Dart/3.4"
                                + " (dart:io)|Curly/2.0|axios/1.7|HealthCheck/2.1 CFNetwork/1490"
                                + " Darwin/23"),
                rule(
                        "isProbePath",
                        InfrastructureSignatures::isProbePath,
                        "/health|/shop/health/|/a/b/healthz|/shop/actuator/health/readiness|/v1/health/live|/app-health/web/readyz|http://web/ready?full=1|/metrics|/api/readiness",
                        "/patients/7/health|/patients/{id}/health|/pets/:id/healthz|/pets/*/health|/health/records|/healthcare|/mental-health|/users/metrics|/orders/ready|/streams/live|/kyc/liveness|/search?q=/health"),
                rule(
                        "isProbeName",
                        InfrastructureSignatures::isProbeName,
                        "GET /health|http get /shop/health|GET health|grpc.health.v1.Health/Check",
                        "health|check health|ping|GET /health-plans|shop.Health/Check"),
                rule(
                        "isHealthRpc",
                        InfrastructureSignatures::isHealthRpc,
                        "/grpc.health.v1.Health/Watch",
                        "clinic.health.v1.Health/Check|grpc.health.v1.HealthRecords/Get"),
                rule(
                        "isWrite",
                        InfrastructureSignatures::isWrite,
                        "POST /metrics|http post /metrics|put",
                        "GET /posts|POSTGRES|postal lookup|deleted items"),
                rule(
                        "isSidecarService",
                        InfrastructureSignatures::isSidecarService,
                        "linkerd-proxy|istio-proxy|orders-sidecar|daprd",
                        "proxy|sidecar-injector|sidecars|auth-proxy|istiod"),
                rule(
                        "isGatewayService",
                        InfrastructureSignatures::isGatewayService,
                        "istio-ingressgateway|egress",
                        "gates|progress"),
                rule(
                        "isProxyService",
                        InfrastructureSignatures::isProxyService,
                        "nginx|ingress-nginx|traefik|front-envoy|istio-ingressgateway",
                        "sensor-ingress|contour-lines|emissary|hongkong-shop|caddyshack|proxy"),
                rule(
                        "isProxySpan",
                        InfrastructureSignatures::isProxySpan,
                        "/|/api/|GET /*|ingress|web:80/*",
                        "GET /|GET /cart|/cart/{id}/|GET /orders/*/items|ingressor|SELECT *"),
                rule(
                        "isRouteSpan",
                        InfrastructureSignatures::isRouteSpan,
                        "GET /cart|POST /orders/{id}",
                        "GET|GET /api/*|/cart|get cart"),
                rule(
                        "isSidecarNode",
                        InfrastructureSignatures::isSidecarNode,
                        "sidecar~10.0.0.1~web",
                        "sidecar|node-7"),
                rule(
                        "isGatewayNode",
                        InfrastructureSignatures::isGatewayNode,
                        "router~10.0.0.1~edge",
                        "router-7"),
                rule(
                        "isInbound",
                        InfrastructureSignatures::isInbound,
                        "inbound|local_app",
                        "inbound-orders|local"),
                rule(
                        "isOutbound",
                        InfrastructureSignatures::isOutbound,
                        "outbound|web.default.dc1.consul|PassthroughCluster",
                        "outbound-mail|consulting|orders"),
                rule(
                        "isLookUp",
                        InfrastructureSignatures::isLookUp,
                        "dns.lookup|DNS lookup example.com|http.dns",
                        "dns.update|dns.Zones/List|lookup|user.lookup"),
                rule(
                        "isNetworkStep",
                        InfrastructureSignatures::isNetworkStep,
                        "tcp.connect|TLS client handshake example.com|http.getconn",
                        "tcp.send|socket.connections.list|http.request|handshake"),
                rule(
                        "isPoolStep",
                        InfrastructureSignatures::isPoolStep,
                        "pg-pool.connect|HikariDataSource.getConnection|sql.rows|result-set",
                        "connect|ws.connect|dial|sql.conn.query|pool.list|LinkedIn.getConnection"),
                rule(
                        "isConnect",
                        InfrastructureSignatures::isConnect,
                        "connect|ws.connect|redis.dial|connection",
                        "disconnect|redial|connect account|connections|GET /connect"));
    }

    private static Arguments rule(
            String name, Predicate<String> rule, String matching, String ordinary) {
        return Arguments.of(
                Named.of(name, rule), NAMES.splitToList(matching), NAMES.splitToList(ordinary));
    }

    @ParameterizedTest(name = "{0}")
    @MethodSource("rules")
    void aRuleMatchesOnlyItsOwnNames(
            Predicate<String> rule, List<String> matching, List<String> ordinary) {
        assertThat(matching).allMatch(rule);
        assertThat(ordinary).noneMatch(rule);
    }
}
