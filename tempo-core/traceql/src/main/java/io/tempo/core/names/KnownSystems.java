package io.tempo.core.names;

import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The known databases, brokers and providers of AI models, with their spellings, default ports and
 * query languages. Their names are the values of {@code db.system.name}, {@code messaging.system}
 * and {@code gen_ai.provider.name} in OpenTelemetry's semantic conventions.
 */
final class KnownSystems {

    /** The language of a system's statements. */
    enum Language {
        SQL,
        OTHER,
        /** The system may or may not use SQL, so each statement is judged by its first words. */
        UNKNOWN
    }

    /**
     * A known system.
     *
     * @param port its default port; "" if it has none
     * @param aliases its lower-case names in earlier conventions and in libraries
     */
    private record Known(String name, Language language, String port, List<String> aliases) {}

    private static final Map<String, Known> BY_SPELLING =
            bySpelling(
                    sql("postgresql", "5432", "postgres", "org.postgresql.driver"),
                    sql("mysql", "3306", "com.mysql.cj.jdbc.driver", "com.mysql.jdbc.driver"),
                    sql("mariadb", "3306", "org.mariadb.jdbc.driver"),
                    sql(
                            "microsoft.sql_server",
                            "1433",
                            "mssql",
                            "sqlserver",
                            "com.microsoft.sqlserver.jdbc.sqlserverdriver"),
                    sql("oracle.db", "1521", "oracle", "oracle.jdbc.oracledriver"),
                    sql("sqlite", "", "sqlite3", "org.sqlite.jdbc"),
                    sql("h2database", "", "h2", "org.h2.driver"),
                    sql("hsqldb", ""),
                    sql("derby", "1527", "cloudscape"),
                    sql("cockroachdb", "26257"),
                    sql("clickhouse", "8123"),
                    sql("cassandra", "9042"),
                    sql("trino", ""),
                    sql("hive", ""),
                    sql("teradata", "1025"),
                    sql("other_sql", ""),
                    sql("aws.redshift", "5439", "redshift"),
                    sql("gcp.spanner", "", "spanner"),
                    sql("ibm.db2", "50000", "db2"),
                    sql("ibm.informix", "", "informix"),
                    sql("ibm.netezza", "", "netezza"),
                    sql("sap.hana", "", "hanadb"),
                    sql("sap.maxdb", "", "maxdb"),
                    sql("actian.ingres", "", "ingres"),
                    sql("firebirdsql", "3050", "firebird"),
                    withoutSql("redis", "6379"),
                    withoutSql("valkey", "6379"),
                    withoutSql("memcached", "11211"),
                    withoutSql("mongodb", "27017", "mongoose"),
                    other("elasticsearch", "9200"),
                    other("opensearch", "9200"),
                    withoutSql("couchdb", "5984"),
                    withoutSql("etcd", "2379"),
                    other("neo4j", "7687"),
                    other("influxdb", "8086"),
                    other("aws.dynamodb", "", "dynamodb"),
                    other("azure.cosmosdb", "", "cosmosdb"),
                    other("softwareag.adabas", "", "adabas"),
                    other("intersystems.cache", "", "intersystems_cache"),
                    other("kafka", "9092"),
                    other("rabbitmq", "5672"),
                    other("activemq", "61616"),
                    other("pulsar", "6650"),
                    other("nats", "4222"),
                    other("aws_sqs", "", "amazonsqs", "aws.sqs"),
                    other("aws.sns", "", "aws_sns"),
                    other("servicebus", "", "azure_servicebus", "azure.servicebus"),
                    other("eventhubs", "", "azure_eventhubs", "azure.eventhubs"),
                    other("eventgrid", "", "azure_eventgrid", "azure.eventgrid"),
                    other("gcp_pubsub", "", "gcp.pubsub"),
                    other("azure.ai.inference", "", "az.ai.inference"),
                    other("azure.ai.openai", "", "az.ai.openai"),
                    other("gcp.gemini", "", "gemini"),
                    other("gcp.vertex_ai", "", "vertex_ai", "vertexai"),
                    other("mistral_ai", "", "mistralai"),
                    other("x_ai", "", "xai"));

    /**
     * The providers of AI models by the hosts of their APIs. An SDK may name only the provider and
     * the HTTP client below it only the host, and both should get one name.
     */
    private static final Map<String, String> PROVIDERS_BY_HOST =
            Map.of(
                    "api.openai.com", "openai",
                    "api.anthropic.com", "anthropic",
                    "api.cohere.com", "cohere",
                    "api.deepseek.com", "deepseek",
                    "api.groq.com", "groq",
                    "api.mistral.ai", "mistral_ai",
                    "api.perplexity.ai", "perplexity",
                    "api.x.ai", "x_ai",
                    "generativelanguage.googleapis.com", "gcp.gemini");

    private KnownSystems() {}

    private static Known sql(String name, String port, String... aliases) {
        return new Known(name, Language.SQL, port, List.of(aliases));
    }

    private static Known withoutSql(String name, String port, String... aliases) {
        return new Known(name, Language.OTHER, port, List.of(aliases));
    }

    private static Known other(String name, String port, String... aliases) {
        return new Known(name, Language.UNKNOWN, port, List.of(aliases));
    }

    private static Map<String, Known> bySpelling(Known... systems) {
        Map<String, Known> all = new HashMap<>();
        for (Known system : systems) {
            all.put(system.name, system);
            system.aliases.forEach(alias -> all.put(alias, system));
        }
        return Map.copyOf(all);
    }

    /**
     * The current name of a system in any spelling. For example, {@code mssql} becomes {@code
     * microsoft.sql_server}. The other methods take this name.
     */
    static String nameOf(String spelling) {
        String name = spelling.strip().toLowerCase(Locale.ROOT);
        return BY_SPELLING.containsKey(name) ? BY_SPELLING.get(name).name : name;
    }

    static Language languageOf(String system) {
        Known known = BY_SPELLING.get(system);
        return known == null ? Language.UNKNOWN : known.language;
    }

    /**
     * Whether a port is the default of HTTP, HTTPS or a system. Names leave such a port out,
     * because some clients report it and others do not.
     */
    static boolean isDefaultPort(String system, String port) {
        return port.equals("80") || port.equals("443") || port.equals(portOf(system));
    }

    /** The default port of a system; "" if it has none. */
    static String portOf(String system) {
        return BY_SPELLING.containsKey(system) ? BY_SPELLING.get(system).port : "";
    }

    /**
     * The provider of AI models whose API has this address, such as {@code openai}; else the
     * address.
     */
    static String providerAt(String address) {
        return PROVIDERS_BY_HOST.getOrDefault(address, address);
    }

    /** The database in a {@code db.namespace}, as earlier conventions named it; "" for none. */
    static String databaseIn(String system, String namespace) {
        return switch (system) {
            // The namespace is "database|schema".
            case "postgresql", "cockroachdb", "aws.redshift" -> namespace.split("\\|", -1)[0];
            // The namespace is "instance|database".
            case "microsoft.sql_server", "oracle.db" ->
                    namespace.substring(namespace.lastIndexOf('|') + 1);
            // Many clients leave out the default database, 0.
            case "redis", "valkey" -> namespace.equals("0") ? "" : namespace;
            default -> namespace;
        };
    }
}
