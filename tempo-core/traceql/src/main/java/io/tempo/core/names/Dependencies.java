package io.tempo.core.names;

import static io.tempo.core.names.NameList.NONE;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.Conventions;

import java.util.List;
import java.util.Map;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Names what the client and producer spans of a table call: a host with its port, such as {@code
 * bank.example:443}, or a database with its system and server, such as {@code postgresql
 * db-1/orders}. Not thread-safe.
 */
public final class Dependencies {

    /** The columns that are usually read. */
    public static final List<TableColumn> COLUMNS =
            Stream.of(
                            Conventions.DATABASE_SYSTEM,
                            Conventions.DATABASE_NAME,
                            Conventions.HOST,
                            Conventions.PORT)
                    .flatMap(List::stream)
                    .<TableColumn>map(
                            key -> new TableColumn.Attribute(AttributeScope.SPAN, key, true))
                    .toList();

    /** Some clients report these ports and others do not, for the same server. */
    private static final Map<String, String> DEFAULT_PORTS =
            Map.of(
                    "postgresql", ":5432",
                    "mysql", ":3306",
                    "mariadb", ":3306",
                    "redis", ":6379",
                    "mongodb", ":27017");

    private static final String ADDRESS =
            "\\d+\\.\\d+\\.\\d+\\.\\d+|\\[?[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*\\]?";

    /** Loopback addresses stay, because they are the same in every request. */
    private static final Pattern REMOTE_ADDRESS =
            Pattern.compile("(?<=^| )(?!127\\.|\\[?::1\\b)(?:" + ADDRESS + ")(?=(:\\d+)?(/|$))");

    private final TraceTable table;
    private final NameList names;
    private final IntUnaryOperator systems;
    private final IntUnaryOperator databases;
    private final IntUnaryOperator statements;
    private final IntUnaryOperator hosts;
    private final IntUnaryOperator ports;
    private final IntUnaryOperator urls;
    private final IntUnaryOperator addresses;
    private final IntUnaryOperator addressPorts;
    private final IntUnaryOperator brokers;
    private final IntBinaryOperator withPort;
    private final IntBinaryOperator withSystem;
    private final IntBinaryOperator withDatabase;

    /** Adds the names to a list as they are asked for. */
    public Dependencies(TraceTable table, NameList names) {
        this.table = table;
        this.names = names;
        systems = attribute(Conventions.DATABASE_SYSTEM, String::strip);
        databases = attribute(Conventions.DATABASE_NAME, String::strip);
        statements = attribute(Conventions.STATEMENT, text -> Statements.isSql(text) ? "sql" : "");
        hosts = attribute(Conventions.HOST, String::strip);
        ports = attribute(Conventions.PORT, String::strip);
        urls = attribute(Conventions.URL, Dependencies::authority);
        addresses = attribute(Conventions.IP_ADDRESS, String::strip);
        addressPorts = attribute(Conventions.IP_PORT, String::strip);
        brokers = attribute(Conventions.MESSAGING_SYSTEM, String::strip);
        withPort =
                names.combining(
                        (host, port) ->
                                port.isEmpty() || host.endsWith(":" + port)
                                        ? host
                                        : host + ":" + port);
        withSystem = names.combining(Dependencies::server);
        withDatabase =
                names.combining(
                        (server, database) ->
                                database.isEmpty()
                                        ? server
                                        : server + (server.contains(" ") ? "/" : " ") + database);
    }

    private IntUnaryOperator attribute(List<String> keys, UnaryOperator<String> function) {
        return names.attribute(table, AttributeScope.SPAN, keys, function);
    }

    private static String authority(String url) {
        Matcher parts = Conventions.URL_PARTS.matcher(url);
        return parts.lookingAt() ? parts.group(1) : "";
    }

    private static String server(String system, String address) {
        String port = DEFAULT_PORTS.getOrDefault(system, "");
        int end = address.length() - (address.endsWith(port) ? port.length() : 0);
        String server = address.substring(0, end);
        return server.isEmpty() || server.equals(system) ? system : system + " " + server;
    }

    /** The name of what a span calls; "" if the span does not say. */
    public String of(int span) {
        return names.text(idOf(span));
    }

    /** The id of that name in the list. */
    public int idOf(int span) {
        int system = systems.applyAsInt(span);
        int address = address(span);
        if (system == NONE) {
            return address == NONE ? brokers.applyAsInt(span) : address;
        }
        return withDatabase.applyAsInt(
                withSystem.applyAsInt(system, address), databases.applyAsInt(span));
    }

    /** Whether a span calls a database. Some drivers name no system when a statement fails. */
    public boolean isDatabase(int span) {
        return systems.applyAsInt(span) != NONE
                || (statements.applyAsInt(span) != NONE && address(span) == NONE);
    }

    private int address(int span) {
        int host = hosts.applyAsInt(span);
        host = host != NONE ? host : urls.applyAsInt(span);
        host = host != NONE ? host : addresses.applyAsInt(span);
        if (host == NONE) {
            return NONE;
        }
        int port = ports.applyAsInt(span);
        boolean byAddress = port == NONE && hosts.applyAsInt(span) == NONE;
        return withPort.applyAsInt(
                host,
                byAddress && urls.applyAsInt(span) == NONE ? addressPorts.applyAsInt(span) : port);
    }

    /**
     * A name with {@code <ip>} in place of an IP address, of which a service has many with service
     * discovery. Errors and changes are told apart by this.
     */
    public static String atAnyAddress(String name) {
        return REMOTE_ADDRESS.matcher(name).replaceFirst("<ip>");
    }

    /** The TraceQL condition for a host; if it is an IP address, for all of them. */
    public static String hostCondition(String field, String host) {
        return REMOTE_ADDRESS.matcher(host).find()
                ? field + " =~ `(" + ADDRESS + ")(:\\d+)?`"
                : field + " = " + Masks.literal(host);
    }
}
