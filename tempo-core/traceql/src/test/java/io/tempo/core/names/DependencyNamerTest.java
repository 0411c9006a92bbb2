package io.tempo.core.names;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.TestSpans;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class DependencyNamerTest {

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            textBlock =
                    """
                    bank.example -> server.address=bank.example & server.port=443
                    bank.example -> http.url=https://bank.example/charges
                    bank.example -> url.full=https://Bank.Example.:443/charges
                    bank.example -> net.peer.name=bank.example & net.peer.port=-1
                    bank.example -> http.host=bank.example:80
                    stock:8080 -> server.address=stock & server.port=8080
                    stock:8080 -> server.address=stock:8080 & server.port=8080
                    stock:8080 -> net.peer.name=stock & http.url=http://stock:8080/a
                    stock:5432 -> server.address=stock & server.port=5432
                    proxy -> server.address=proxy & url.full=http://stock:8080/a
                    Stock -> peer.service=Stock
                    10.0.0.7:8080 -> network.peer.address=10.0.0.7 & network.peer.port=8080
                    10.0.0.7:8080 -> net.sock.peer.addr=10.0.0.7 & net.sock.peer.port=8080
                    [fd00::7]:8080 -> server.address=fd00::7 & server.port=8080
                    [fd00::7]:8080 -> http.url=http://[fd00::7]:8080/a
                    fd00::80 -> server.address=fd00::80 & server.port=80
                    fd00::80 -> http.url=http://[fd00::80]/a
                    postgresql db-1/shop -> db.system=postgresql & db.name=shop & net.peer.name=db-1
                    postgresql db-1/shop -> db.system.name=postgresql & db.namespace=shop|public & server.address=db-1 & server.port=5432
                    postgresql db-1:5433/shop -> db.system=postgres & db.name=shop & net.peer.name=db-1 & net.peer.port=5433
                    postgresql shop -> db.system=postgresql & db.name=shop
                    microsoft.sql_server sql-1/shop -> db.system=mssql & db.name=shop & net.peer.name=sql-1 & net.peer.port=1433
                    microsoft.sql_server sql-1/shop -> db.system.name=microsoft.sql_server & db.namespace=first|shop & server.address=sql-1
                    oracle.db ora/shop -> db.system=oracle & db.name=shop & net.peer.name=ora & net.peer.port=1521
                    aws.dynamodb -> db.system=dynamodb
                    cassandra ring/shop -> db.system=cassandra & db.cassandra.keyspace=shop & net.peer.name=ring & net.peer.port=9042
                    redis cache -> db.system=redis & net.peer.name=cache & net.peer.port=6379
                    redis cache -> db.system.name=redis & db.namespace=0 & server.address=cache
                    redis cache/2 -> db.system=redis & db.redis.database_index=2 & net.peer.name=cache
                    redis cache/2 -> db.system.name=redis & db.namespace=2 & server.address=cache
                    aws_sqs -> messaging.system=AmazonSQS
                    rabbit:5672 -> messaging.system=rabbitmq & server.address=rabbit & server.port=5672
                    rabbit:5672 -> messaging.system=rabbitmq & net.peer.name=rabbit
                    stock:50051 -> server.address=dns:///stock:50051
                    stock:50051 -> server.address=dns://192.0.2.53/stock:50051
                    unix:///run/a.sock -> net.peer.name=unix:///run/a.sock
                    anthropic -> gen_ai.provider.name=anthropic
                    openai -> gen_ai.system=OpenAI
                    openai -> gen_ai.provider.name=openai & server.address=api.openai.com & server.port=443
                    openai -> url.full=https://api.openai.com/v1/responses
                    vllm:8000 -> gen_ai.provider.name=openai & server.address=vllm & server.port=8000
                    azure.ai.openai -> gen_ai.system=az.ai.openai
                    """)
    void allSpellingsOfADependencyHaveOneName(String expected, String attributes) {
        DependencyNamer dependencies =
                new DependencyNamer(
                        OneSpan.of(TestSpans.CLIENT, "call", attributes), new NameDictionary());

        assertThat(dependencies.of(0)).isEqualTo(expected);
    }
}
