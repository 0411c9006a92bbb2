package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.RequestHeadersBuilder;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.auth.Identity;
import io.tempo.core.auth.Role;
import io.tempo.core.model.TenantId;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Which tenants a request gets, by its token, its header and its path. */
final class RequesterTest {

    private static final TenantId SHOP = new TenantId("shop");
    private static final TenantId BANK = new TenantId("bank");

    /** A token with the role {@code read}; the tenants are separated by spaces. */
    private static Optional<Identity> token(String tenants) {
        Set<TenantId> ids =
                Stream.of(tenants.split(" ", -1)).map(TenantId::new).collect(Collectors.toSet());
        return Optional.of(new Identity("ada", ids, Set.of(Role.READ)));
    }

    private static Requester request(
            RoutePermission access,
            Optional<Identity> token,
            boolean multitenancy,
            String... named) {
        RequestHeadersBuilder headers = RequestHeaders.builder(HttpMethod.GET, "/");
        Stream.of(named).forEach(name -> headers.add("x-scope-orgid", name));
        return new Requester(access, token, multitenancy, headers.build());
    }

    private static Requester read(Optional<Identity> token, String... named) {
        return request(RoutePermission.READ, token, true, named);
    }

    /** The code with which a call is refused; {@code OK} if it is not. */
    private static Status.Code outcome(ThrowingCallable call) {
        RequestException refusal = catchThrowableOfType(RequestException.class, call);
        return refusal == null ? Status.Code.OK : refusal.code();
    }

    @ParameterizedTest
    @CsvSource({
        "READ, true, shop, OK",
        "METRICS, true, shop, PERMISSION_DENIED",
        "METRICS, true, *, OK",
        "READ, false, shop, PERMISSION_DENIED",
        "READ, false, single-tenant, OK",
        "READ, false, *, OK",
        "METRICS, false, single-tenant, OK"
    })
    void aTokenMustCoverAllTenantsThatARouteShows(
            RoutePermission access, boolean multitenancy, String tenants, Status.Code expected) {
        assertThat(outcome(request(access, token(tenants), multitenancy)::authorize))
                .isEqualTo(expected);
    }

    @Test
    void aTenantsAdminDoesNotOperateTheProcess() {
        Identity admin = new Identity("ada", Set.of(SHOP), Set.of(Role.ADMIN));

        assertThat(outcome(request(RoutePermission.ADMIN, Optional.of(admin), true)::authorize))
                .isEqualTo(Status.Code.OK);
        assertThat(outcome(request(RoutePermission.OPERATOR, Optional.of(admin), true)::authorize))
                .isEqualTo(Status.Code.PERMISSION_DENIED);
    }

    @Test
    void onlyATenantsAdminOrARequestThatNeedsNoTokenPassesTheCheckForAdmins() {
        List<Identity.Grant> grants =
                List.of(
                        new Identity.Grant(Set.of(SHOP), Set.of(Role.READ)),
                        new Identity.Grant(Set.of(BANK), Set.of(Role.READ, Role.ADMIN)));
        Requester ada = read(Optional.of(new Identity("ada", grants, "")));

        assertThat(outcome(() -> ada.requireAdmin(BANK))).isEqualTo(Status.Code.OK);
        assertThat(outcome(() -> ada.requireAdmin(SHOP))).isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(outcome(() -> read(Optional.empty()).requireAdmin(SHOP)))
                .isEqualTo(Status.Code.OK);
    }

    @Test
    void aTokenWithoutTheRoleOrWithoutTenantsIsRefusedWithTheReason() {
        Identity nowhere = new Identity("ada", Set.of(), Set.of(Role.READ));

        assertThatThrownBy(request(RoutePermission.WRITE, token("*"), true)::authorize)
                .hasMessageContaining("does not have the role write");
        assertThatThrownBy(read(Optional.of(nowhere))::authorize)
                .hasMessageContaining("not valid for any tenant");
    }

    @ParameterizedTest
    @CsvSource({
        "READ, shop, OK",
        "READ, bank, OK",
        "ADMIN, bank, OK",
        "ADMIN, shop, PERMISSION_DENIED"
    })
    void aRoleAppliesOnlyToTheTenantsOfItsGrant(
            RoutePermission access, String named, Status.Code expected) {
        List<Identity.Grant> grants =
                List.of(
                        new Identity.Grant(Set.of(SHOP), Set.of(Role.READ)),
                        new Identity.Grant(Set.of(BANK), Set.of(Role.READ, Role.ADMIN)));
        Optional<Identity> token = Optional.of(new Identity("ada", grants, ""));

        assertThat(outcome(request(access, token, true, named)::authorize)).isEqualTo(expected);
    }

    /** The service reports a malformed tenant in its own format. */
    @ParameterizedTest
    @CsvSource({"shop, OK", "bank, PERMISSION_DENIED", "shop|bank, PERMISSION_DENIED", "a/b, OK"})
    void eachNamedTenantMustBeTheTokensOwn(String named, Status.Code expected) {
        assertThat(outcome(read(token("shop"), named)::authorize)).isEqualTo(expected);
    }

    @Test
    void withoutTokensAnyTenantMayBeNamed() throws RequestException {
        Requester requester = read(Optional.empty(), "shop|bank");
        requester.authorize();

        assertThat(requester.tenants()).containsExactly(BANK, SHOP);
        assertThat(outcome(requester::tenant)).isEqualTo(Status.Code.INVALID_ARGUMENT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"single-tenant", "*"})
    void withoutMultitenancyNamedTenantsAreIgnored(String tenants) throws RequestException {
        Requester requester = request(RoutePermission.READ, token(tenants), false, "shop");
        requester.authorize();

        assertThat(requester.tenantOr("bank")).isEqualTo(TenantId.SINGLE_TENANT);
    }

    @Test
    void onlyATokenOfOneTenantNeedsNoHeader() throws RequestException {
        assertThat(read(token("shop"), "").tenant()).isEqualTo(SHOP);
        assertThat(outcome(read(token("shop"), "a/b")::tenants))
                .isEqualTo(Status.Code.INVALID_ARGUMENT);
        for (Optional<Identity> token :
                List.of(token("shop bank"), token("*"), Optional.<Identity>empty())) {
            assertThat(outcome(read(token)::tenants)).isEqualTo(Status.Code.UNAUTHENTICATED);
        }
    }

    @Test
    void onlyAnAdmittedRequestWithValidNamesHasTenants() {
        ServiceRequestContext ctx = ServiceRequestContext.of(HttpRequest.of(HttpMethod.GET, "/"));
        assertThat(Requester.admittedTenants(ctx)).isEmpty();

        read(Optional.empty(), "shop|bank").attachTo(ctx);
        assertThat(Requester.admittedTenants(ctx)).containsExactly(BANK, SHOP);

        read(Optional.empty(), "a/b").attachTo(ctx);
        assertThat(Requester.admittedTenants(ctx)).isEmpty();
    }

    /** A sender keeps its spans after this code. */
    @Test
    void spansWithDisagreeingHeadersAreRefusedAsUnavailable() {
        assertThat(
                        outcome(
                                request(
                                                RoutePermission.WRITE,
                                                Optional.empty(),
                                                true,
                                                "shop",
                                                "bank")
                                        ::tenants))
                .isEqualTo(Status.Code.UNAVAILABLE);
    }

    /** A proxy that sets the header confines its users to that tenant. */
    @Test
    void theHeaderComesBeforeATenantInThePath() throws RequestException {
        assertThat(read(Optional.empty(), "shop").tenantOr("bank")).isEqualTo(SHOP);
        assertThat(read(Optional.empty()).tenantOr("bank")).isEqualTo(BANK);
    }

    @Test
    void aTenantInThePathMustBeTheTokensOwn() throws RequestException {
        Requester requester = read(token("shop"));

        assertThat(outcome(() -> requester.tenantOr("bank")))
                .isEqualTo(Status.Code.PERMISSION_DENIED);
        assertThat(requester.tenantOr(null)).isEqualTo(SHOP);
        assertThat(requester.tenantOr("")).isEqualTo(SHOP);
    }
}
