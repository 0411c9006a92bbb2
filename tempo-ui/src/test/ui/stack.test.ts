import { blocksOf } from '../../main/ui/stack/folds';
import { parseStackTrace, titleOf } from '../../main/ui/stack/parse';
import { equal, randomOf, test } from './testing';

/** As the page shows it: titles, folds in brackets, and the first line of each entry, with `>` if it is the application's. */
function shown(text: string): string[] | undefined {
  return parseStackTrace(text)?.flatMap((thrown) => [
    titleOf(thrown),
    ...blocksOf(thrown.entries).map(({ summary, entries: [first] }) =>
      summary ? `[${summary}]` : `${first!.kind === 'application' ? '>' : ' '} ${first!.text.trim().split('\n')[0]}`,
    ),
  ]);
}

const JAVA = `org.springframework.jdbc.CannotGetJdbcConnectionException: Failed to obtain JDBC Connection
\tat org.springframework.jdbc.core.JdbcTemplate.execute(JdbcTemplate.java:653)
\tat shop.Orders$$SpringCGLIB$$0.place(<generated>)
\tat app//shop.Orders.place(Orders.java:9) ~[classes/:na]
\tat java.base/jdk.internal.reflect.NativeMethodAccessorImpl.invoke0(Native Method)
\tSuppressed: java.io.IOException: not closed
\t\tat javashop.Pool.close(Pool.kt:3)
Caused by: org.postgresql.util.PSQLException: refused
  Hint: check the port
\tat org.postgresql.Driver.connect(Driver.java:298)
\t... 3 more
Caused by: java.net.ConnectException: Connection refused
\t... 14 common frames omitted
`;

const NODE = `TypeError: fetch failed
    at node:internal/deps/undici/undici:14976:13
    at Array.map (<anonymous>)
    at async call (/srv/app/storefront.js:5:39)
    at next (/srv/app/node_modules/.pnpm/a@1/node_modules/@koa/router/lib/index.js:1:2)
    at run (C:\\app\\node_modules\\express\\lib\\route.js:157:13) {
  [cause]: Error: connect ECONNREFUSED
      at file:///srv/app/pool.mjs:45:11
}`;

const PYTHON = `Traceback (most recent call last):
  File "/app/cart.py", line 4, in price
    return prices[item]
           ~~~~~~^^^^^^
KeyError: 'kettle'

The above exception was the direct cause of the following exception:

Traceback (most recent call last):
  File "/usr/local/lib/python3.12/threading.py", line 1012, in run
    self._target(*self._args)
  File "/app/.venv/lib/python3.12/site-packages/flask/app.py", line 880, in dispatch
    rv = self.dispatch_request()
  File "/app/views.py", line 9, in total
    price(item)
  File "/app/cart.py", line 6, in price
    raise UnknownItem(item) from error
cart.UnknownItem: kettle
is sold out
`;

const GO = `goroutine 34 [running]:
go.opentelemetry.io/otel/sdk/trace.recordStackTrace()
\t/go/pkg/mod/go.opentelemetry.io/otel/sdk@v1.38.0/trace/span.go:570 +0x3b
panic({0x8a5e20?, 0xd3b1f0?})
\t/usr/local/go/src/runtime/panic.go:792 +0x132
shop/internal/cart.(*Cart).Total(0x0)
\t/src/internal/cart/cart.go:21 +0x1d
github.com/go-chi/chi/v5.(*Mux).ServeHTTP(0xc0000a6000, {0x9f1d30, 0xc0001b4000})
\t/go/pkg/mod/github.com/go-chi/chi/v5@v5.2.1/mux.go:90 +0x2ee
created by net/http.(*Server).Serve in goroutine 1
\tnet/http/server.go:3454 +0x485
`;

const DOTNET = `System.InvalidOperationException: The order was not saved
 ---> Npgsql.NpgsqlException (0x80004005): Failed to connect
   at Npgsql.Internal.NpgsqlConnector.Connect(NpgsqlTimeout timeout)
   at System.Data.Common.DbConnection.Open()
   --- End of inner exception stack trace ---
   at Shop.Orders.Save(Order order) in C:\\src\\Orders.cs:line 42
   at lambda_method3(Closure, Object)
--- End of stack trace from previous location ---
   at Microsoft.AspNetCore.Routing.EndpointMiddleware.<Invoke>g__AwaitRequestTask|7_0(Endpoint endpoint)`;

test('Java: the last cause comes first, and a suppressed exception stays with its owner', () => {
  equal(shown(JAVA), [
    'java.net.ConnectException: Connection refused',
    '  ... 14 common frames omitted',
    'org.postgresql.util.PSQLException: refused\n  Hint: check the port',
    '[1 frame in org.postgresql]',
    'org.springframework.jdbc.CannotGetJdbcConnectionException: Failed to obtain JDBC Connection',
    '[2 frames in org.springframework, generated code]',
    '> at app//shop.Orders.place(Orders.java:9) ~[classes/:na]',
    '  at java.base/jdk.internal.reflect.NativeMethodAccessorImpl.invoke0(Native Method)',
    '  Suppressed: java.io.IOException: not closed',
    '> at javashop.Pool.close(Pool.kt:3)',
  ]);
});

test('Node: packages and the runtime are libraries', () => {
  equal(shown(NODE), [
    'Error: connect ECONNREFUSED',
    '> at file:///srv/app/pool.mjs:45:11',
    '  }',
    'TypeError: fetch failed',
    '[2 frames in node]',
    '> at async call (/srv/app/storefront.js:5:39)',
    '[2 frames in @koa/router, express]',
  ]);
});

test('Python: the message and the innermost call come first', () => {
  equal(shown(PYTHON), [
    "KeyError: 'kettle'",
    '> File "/app/cart.py", line 4, in price',
    'cart.UnknownItem: kettle\nis sold out',
    '> File "/app/cart.py", line 6, in price',
    '> File "/app/views.py", line 9, in total',
    '[2 frames in flask, python]',
  ]);
});

test('Go: modules and the standard library are libraries', () => {
  equal(shown(GO), [
    'goroutine 34 [running]:',
    '[2 frames in sdk, runtime]',
    '> shop/internal/cart.(*Cart).Total(0x0)',
    '[2 frames in chi, net]',
  ]);
});

test('.NET: each message gets its own frames, also if all messages are in one line', () => {
  for (const text of [DOTNET.replaceAll('\n', '\r\n'), DOTNET.replace('\n ---> ', ' ---> ')]) {
    equal(shown(text), [
      'Npgsql.NpgsqlException (0x80004005): Failed to connect',
      '[2 frames in Npgsql, System]',
      'System.InvalidOperationException: The order was not saved',
      '> at Shop.Orders.Save(Order order) in C:\\src\\Orders.cs:line 42',
      '[2 frames in generated code, Microsoft]',
    ]);
  }
});

test('other and huge texts are not parsed', () => {
  const ruby = "app/cart.rb:4:in 'total': undefined method (NoMethodError)\n\tfrom app/main.rb:9:in '<main>'";
  for (const text of ['', 'Caused by: nothing', ruby, JAVA.repeat(1000), `\tat ${'a('.repeat(90_000)}`]) {
    equal(parseStackTrace(text), undefined);
  }
});

test('the members of a group of exceptions come before the group', () => {
  const group = `  + Exception Group Traceback (most recent call last):
  |   File "/venv/site-packages/anyio/tasks.py", line 7, in run
  | ExceptionGroup: unhandled errors (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/prices.py", line 3, in check
    | ValueError: the price is negative
    +------------------------------------
`;
  equal(shown(group), [
    'ValueError: the price is negative',
    '> File "/app/prices.py", line 3, in check',
    'ExceptionGroup: unhandled errors (1 sub-exception)',
    '  File "/venv/site-packages/anyio/tasks.py", line 7, in run',
  ]);
});

test('a Python stack trace that the server has shortened begins with its error', () => {
  const cut = `Traceback (most recent call last):
  File "/venv/site-packages/web/first.py", line 1, in step
\t...
    return await self.next()
  File "/app/prices.py", line 3, in check
ValueError: the price is negative`;
  equal(shown(cut), [
    'ValueError: the price is negative',
    '> File "/app/prices.py", line 3, in check',
    '[1 frame in web]',
  ]);
});

test('the frames of PHP frameworks are folded', () => {
  const frames = '\n\tat Illuminate.Database.Connection.run(Connection.php:8)'.repeat(15);
  equal(shown(`PDOException: no such column${frames}\n\tat App.Orders.save(Orders.php:31)`), [
    'PDOException: no such column',
    '[15 frames in Illuminate]',
    '> at App.Orders.save(Orders.php:31)',
  ]);
});

test('of a deep recursion only the top is unfolded', () => {
  const lines = shown(`java.lang.StackOverflowError${'\n\tat shop.Tree.walk(Tree.java:7)'.repeat(1024)}`)!;
  equal([lines.length, lines.at(-1)], [15, '[1,011 more]']);
});

test('no line is lost or repeated, however a stack trace is cut and mixed', () => {
  const random = randomOf(1);
  const samples = [JAVA, NODE, PYTHON, GO, DOTNET].map((text) => text.split('\n'));
  const all = samples.flat();
  const sorted = (texts: string[]) => texts.flatMap((text) => text.split(/\n|(?= ---> )/)).sort();
  let parsed = 0;
  for (let run = 0; run < 2000; run++) {
    const lines = [...samples[random(samples.length)]!];
    for (let edits = random(8); edits > 0; edits--) {
      const other = all[random(all.length)]!;
      const added = [[], [other], [other.slice(0, random(other.length))], [other + all[random(all.length)]!]];
      lines.splice(random(lines.length), random(3), ...added[random(added.length)]!);
    }
    const chain = parseStackTrace(lines.join('\n'));
    if (chain) {
      parsed++;
      const texts = chain.flatMap(({ heading, entries, separators }) => [
        ...heading,
        ...entries.map(({ text }) => text),
        ...separators,
      ]);
      equal(sorted(texts), sorted(lines));
      for (const { entries } of chain) {
        equal(
          blocksOf(entries, random(4)).flatMap((block) => block.entries),
          entries.filter(({ text }) => text.trim()),
        );
      }
    }
  }
  equal(parsed > 1500, true);
});

test("Reactor's checkpoints do not hide the application's first frame", () => {
  const lines = [
    'java.lang.IllegalStateException: no stock',
    '\tat reactor.core.publisher.Mono.block(Mono.java:1)',
    '\tSuppressed: The stacktrace has been enhanced by Reactor, refer to additional information below: ',
    'Error has been observed at the following site(s):',
    ...Array.from({ length: 14 }, (_, i) => `\t*__checkpoint ⇢ Filter${i} [DefaultWebFilterChain]`),
    'Original Stack Trace:',
    '\t\tat reactor.core.publisher.Mono.block(Mono.java:1)',
    '\t\tat shop.Stock.take(Stock.java:7)',
  ];
  equal(shown(lines.join('\n'))!.slice(-2), ['[14 more]', '> at shop.Stock.take(Stock.java:7)']);
});
