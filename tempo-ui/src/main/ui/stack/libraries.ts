import type { Language } from './languages';

/** A pattern for a name that begins with one of these namespaces. Its first group is the namespace. */
function namespaces(list: string): RegExp {
  return new RegExp(`^(${list.trim().replaceAll('.', '\\.').split(/\s+/).join('|')})[./]`);
}

// Frames of Java and .NET have no path that tells a library from the application, so the common libraries are listed.
const JAVA = namespaces(`
  java javax jakarta jdk sun com.sun kotlin kotlinx scala clojure groovy android androidx com.android dalvik
  akka brave cats feign graphql okhttp3 okio oracle play reactor retrofit2 rx zio
  ch.qos net.bytebuddy redis.clients software.amazon
  com.amazonaws com.azure com.datastax com.fasterxml com.google com.linecorp com.microsoft com.mongodb com.mysql
  com.netflix com.rabbitmq com.squareup com.zaxxer tools.jackson
  io.dropwizard io.github.resilience4j io.grpc io.helidon io.javalin io.ktor io.lettuce io.micrometer io.micronaut
  io.netty io.opentelemetry io.quarkus io.r2dbc io.reactivex io.smallrye io.undertow io.vertx
  org.apache org.aspectj org.codehaus org.eclipse org.elasticsearch org.glassfish org.h2 org.hibernate org.jboss
  org.jdbi org.jetbrains org.jooq org.junit org.mariadb org.mybatis org.postgresql org.quartz org.redisson org.slf4j
  org.springframework org.sqlite org.thymeleaf org.wildfly org.xnio`);
// OpenTelemetry for PHP writes its frames as Java does.
const PHP = namespaces(`
  Aws Cake CodeIgniter Composer Doctrine Drupal GuzzleHttp Illuminate Laminas Laravel League Livewire Magento Monolog
  OpenTelemetry PDO PDOStatement Predis Psr Slim Spatie Symfony Twig yii`);
const DOTNET = namespaces(`
  System Microsoft Amazon AutoMapper Azure Castle Confluent Dapper FluentValidation Google Grpc Hangfire MassTransit
  MediatR MongoDB MySql MySqlConnector Newtonsoft NLog Npgsql OpenTelemetry Oracle Polly Quartz RabbitMQ Serilog
  StackExchange Swashbuckle`);
const GO = namespaces(`
  bufio bytes compress context crypto database encoding errors fmt internal io log math net os reflect regexp runtime
  slices sort strconv strings sync syscall testing text time`);

const LIBRARIES: Record<Language, (frame: string) => string | undefined> = {
  java(frame) {
    // A class loader and a module may precede the class: app//shop.Cart, java.base/java.lang.Thread.
    const method = frame.replace(/^\s*at (?:[\w.@-]*\/){0,2}/, '');
    if (/\.php(?::\d+)?\)/.test(frame)) {
      return PHP.exec(frame.replace(/^\s*at /, ''))?.[1];
    }
    return /\(<generated>\)|\$Proxy\d/.test(frame) ? 'generated code' : JAVA.exec(method)?.[1];
  },
  node: (frame) =>
    /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(frame)?.[1] ??
    (/[ (](?:node:|internal\/)|\((?:<anonymous>|native|index \d+)\)/.test(frame) ? 'node' : undefined),
  python(frame) {
    const path = frame.split('"')[1]!;
    return (
      /.*(?:site|dist)-packages\/([^/.]+)/.exec(path)?.[1] ??
      (/^<frozen |\/lib(?:64)?\/python\d|\/Python\d+\/Lib\//.test(path) ? 'python' : undefined)
    );
  },
  go(frame) {
    const [call, file] = frame.replace(/^created by /, '').split('\n') as [string, string];
    return (
      /([^/\s]+)@v\d/.exec(file.replace(/\/v\d+@/, '@'))?.[1] ??
      (file.includes('/vendor/') ? 'vendor' : call.startsWith('panic(') ? 'runtime' : GO.exec(call)?.[1])
    );
  },
  dotnet(frame) {
    const method = frame.replace(/^\s*at /, '');
    return method.startsWith('lambda_method') ? 'generated code' : DOTNET.exec(method)?.[1];
  },
};

/** The library or runtime that a frame belongs to; undefined for a frame of the application. */
export function libraryOf(language: Language, frame: string): string | undefined {
  return LIBRARIES[language](frame.replaceAll('\\', '/'));
}
