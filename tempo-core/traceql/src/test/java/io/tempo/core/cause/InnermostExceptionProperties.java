package io.tempo.core.cause;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.List;
import java.util.Random;

/** The innermost exception is found in the stack traces of each language. */
final class InnermostExceptionProperties {

    private static final List<String> STACK_TRACES =
            List.of(
                    """
                    jakarta.servlet.ServletException: Request processing failed
                    \tat web.Chain.run(Chain.java:4)
                    Caused by: shop.CartException: not loaded
                    \tSuppressed: shop.CloseException: not closed
                    Caused by: db.PoolError: the pool: is empty
                    \t... 3 more
                    """,
                    """
                    TypeError: fetch failed
                        at load (/app/cart.js:1:1) {
                      [cause]: db.PoolError: the pool: is empty
                          at connect (/app/db.js:1:1)
                    }
                    """,
                    """
                    System.AggregateException: One or more errors occurred.
                     ---> Shop.SaveException: not saved ---> db.PoolError: the pool: is empty
                       at Db.Pool.Take()
                       --- End of inner exception stack trace ---
                     ---> (Inner Exception #1) System.TimeoutException: too late
                    """,
                    """
                    Traceback (most recent call last):
                      File "/app/db.py", line 1, in take
                    db.PoolError: the pool: is empty

                    The above exception was the direct cause of the following exception:

                    Traceback (most recent call last):
                      File "/app/cart.py", line 1, in load
                    tenacity.RetryError: gave up
                    """,
                    """
                      + Exception Group Traceback (most recent call last):
                      |   File "/app/web.py", line 1, in run
                      | ExceptionGroup: outer (1 sub-exception)
                      +-+---------------- 1 ----------------
                        | ExceptionGroup: inner (2 sub-exceptions)
                        +-+---------------- 1 ----------------
                          | Traceback (most recent call last):
                          |   File "/app/db.py", line 1, in take
                          | db.PoolError: the pool: is empty
                          +---------------- 2 ----------------
                          | ValueError: another
                          +------------------------------------
                    """);

    @Example
    void eachLanguageGivesItsInnermostException() {
        for (String stackTrace : STACK_TRACES) {
            assertThat(InnermostException.in(stackTrace))
                    .as(stackTrace)
                    .contains(new InnermostException("db.PoolError", "the pool: is empty"));
        }
        assertThat(InnermostException.in("Error: alone\n    at load (/app/cart.js:1:1)")).isEmpty();
    }

    @Example
    void anExceptionWithATypeAndAMessageOfItsOwnIsNoWrapper() {
        assertThat(InnermostException.mayBeWrapper("java.lang.RuntimeException", "not loaded"))
                .isTrue();
        assertThat(InnermostException.mayBeWrapper("Shop.SaveException", "See the inner exception"))
                .isTrue();
        assertThat(InnermostException.mayBeWrapper("shop.CartException", "not loaded")).isFalse();
    }

    /** The filter of a group searches the stack trace for both texts. */
    @Property(tries = 300)
    void whatIsFoundInDamagedTextIsPartOfIt(@ForAll long seed) {
        Random random = new Random(seed);
        StringBuilder text = new StringBuilder();
        for (int piece = 0; piece < 3; piece++) {
            String whole = STACK_TRACES.get(random.nextInt(STACK_TRACES.size()));
            int from = random.nextInt(whole.length());
            text.append(whole, from, random.nextInt(from, whole.length()));
        }

        InnermostException.in(text.toString())
                .ifPresent(cause -> assertThat(text).contains(cause.type(), cause.message()));
    }
}
