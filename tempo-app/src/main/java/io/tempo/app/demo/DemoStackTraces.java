package io.tempo.app.demo;

/**
 * The stack frames of the demo shop's exceptions. As in a real Spring application, a few of the
 * shop's own frames lie among many of libraries.
 */
final class DemoStackTraces {

    /** The frames below every controller. */
    private static final String SERVER =
            """
            \tat java.base/jdk.internal.reflect.DirectMethodHandleAccessor.invoke(DirectMethodHandleAccessor.java:103)
            \tat java.base/java.lang.reflect.Method.invoke(Method.java:580)
            \tat org.springframework.web.method.support.InvocableHandlerMethod.doInvoke(InvocableHandlerMethod.java:258)
            \tat org.springframework.web.method.support.InvocableHandlerMethod.invokeForRequest(InvocableHandlerMethod.java:191)
            \tat org.springframework.web.servlet.mvc.method.annotation.ServletInvocableHandlerMethod.invokeAndHandle(ServletInvocableHandlerMethod.java:118)
            \tat org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter.invokeHandlerMethod(RequestMappingHandlerAdapter.java:991)
            \tat org.springframework.web.servlet.mvc.method.annotation.RequestMappingHandlerAdapter.handleInternal(RequestMappingHandlerAdapter.java:896)
            \tat org.springframework.web.servlet.mvc.method.AbstractHandlerMethodAdapter.handle(AbstractHandlerMethodAdapter.java:87)
            \tat org.springframework.web.servlet.DispatcherServlet.doDispatch(DispatcherServlet.java:1089)
            \tat org.springframework.web.servlet.DispatcherServlet.doService(DispatcherServlet.java:979)
            \tat org.springframework.web.servlet.FrameworkServlet.processRequest(FrameworkServlet.java:1014)
            \tat org.springframework.web.servlet.FrameworkServlet.service(FrameworkServlet.java:885)
            \tat jakarta.servlet.http.HttpServlet.service(HttpServlet.java:658)
            \tat org.apache.catalina.core.ApplicationFilterChain.internalDoFilter(ApplicationFilterChain.java:195)
            \tat org.apache.catalina.core.ApplicationFilterChain.doFilter(ApplicationFilterChain.java:140)
            \tat org.springframework.web.filter.RequestContextFilter.doFilterInternal(RequestContextFilter.java:100)
            \tat org.springframework.web.filter.OncePerRequestFilter.doFilter(OncePerRequestFilter.java:116)
            \tat org.apache.catalina.core.ApplicationFilterChain.internalDoFilter(ApplicationFilterChain.java:164)
            \tat org.apache.catalina.core.ApplicationFilterChain.doFilter(ApplicationFilterChain.java:140)
            \tat org.springframework.web.filter.CharacterEncodingFilter.doFilterInternal(CharacterEncodingFilter.java:201)
            \tat org.springframework.web.filter.OncePerRequestFilter.doFilter(OncePerRequestFilter.java:116)
            \tat org.apache.catalina.core.ApplicationFilterChain.internalDoFilter(ApplicationFilterChain.java:164)
            \tat org.apache.catalina.core.ApplicationFilterChain.doFilter(ApplicationFilterChain.java:140)
            \tat org.apache.catalina.core.StandardWrapperValve.invoke(StandardWrapperValve.java:167)
            \tat org.apache.catalina.core.StandardContextValve.invoke(StandardContextValve.java:90)
            \tat org.apache.catalina.authenticator.AuthenticatorBase.invoke(AuthenticatorBase.java:483)
            \tat org.apache.catalina.core.StandardHostValve.invoke(StandardHostValve.java:116)
            \tat org.apache.catalina.valves.ErrorReportValve.invoke(ErrorReportValve.java:93)
            \tat org.apache.catalina.core.StandardEngineValve.invoke(StandardEngineValve.java:74)
            \tat org.apache.catalina.connector.CoyoteAdapter.service(CoyoteAdapter.java:344)
            \tat org.apache.coyote.http11.Http11Processor.service(Http11Processor.java:398)
            \tat org.apache.coyote.AbstractProcessorLight.process(AbstractProcessorLight.java:63)
            \tat org.apache.coyote.AbstractProtocol$ConnectionHandler.process(AbstractProtocol.java:903)
            \tat org.apache.tomcat.util.net.NioEndpoint$SocketProcessor.doRun(NioEndpoint.java:1769)
            \tat org.apache.tomcat.util.net.SocketProcessorBase.run(SocketProcessorBase.java:52)
            \tat org.apache.tomcat.util.threads.ThreadPoolExecutor.runWorker(ThreadPoolExecutor.java:1189)
            \tat org.apache.tomcat.util.threads.ThreadPoolExecutor$Worker.run(ThreadPoolExecutor.java:658)
            \tat org.apache.tomcat.util.threads.TaskThread$WrappingRunnable.run(TaskThread.java:63)
            \tat java.base/java.lang.Thread.run(Thread.java:1583)
            """;

    static final String CACHE_TIMEOUT =
            """
            \tat io.lettuce.core.internal.ExceptionFactory.createTimeoutException(ExceptionFactory.java:63)
            \tat io.lettuce.core.internal.Futures.awaitOrCancel(Futures.java:233)
            \tat io.lettuce.core.FutureSyncInvocationHandler.handleInvocation(FutureSyncInvocationHandler.java:79)
            \tat io.lettuce.core.internal.AbstractInvocationHandler.invoke(AbstractInvocationHandler.java:84)
            \tat jdk.proxy2/jdk.proxy2.$Proxy94.get(Unknown Source)
            \tat shop.catalog.ProductCache.get(ProductCache.java:29)
            \tat shop.catalog.ProductResource.get(ProductResource.java:22)
            """
                    + SERVER;

    static final String VIOLATED_CONSTRAINT =
            """
            \tat shop.orders.OrderRepository.insertLine(OrderRepository.java:88)
            \tat shop.orders.OrderService.place(OrderService.java:41)
            \tat org.springframework.aop.support.AopUtils.invokeJoinpointUsingReflection(AopUtils.java:359)
            \tat org.springframework.transaction.interceptor.TransactionAspectSupport.invokeWithinTransaction(TransactionAspectSupport.java:380)
            \tat org.springframework.transaction.interceptor.TransactionInterceptor.invoke(TransactionInterceptor.java:119)
            \tat org.springframework.aop.framework.CglibAopProxy$DynamicAdvisedInterceptor.intercept(CglibAopProxy.java:728)
            \tat shop.orders.OrderService$$SpringCGLIB$$0.place(<generated>)
            \tat shop.orders.OrderResource.post(OrderResource.java:27)
            """
                    + SERVER
                    + """
                    Caused by: org.postgresql.util.PSQLException: ERROR: new row for relation "order_lines" violates check constraint "order_lines_qty_positive"
                    \tat org.postgresql.core.v3.QueryExecutorImpl.receiveErrorResponse(QueryExecutorImpl.java:2736)
                    \tat org.postgresql.core.v3.QueryExecutorImpl.processResults(QueryExecutorImpl.java:2421)
                    \tat org.postgresql.core.v3.QueryExecutorImpl.execute(QueryExecutorImpl.java:372)
                    \tat org.postgresql.jdbc.PgStatement.execute(PgStatement.java:435)
                    \tat org.postgresql.jdbc.PgPreparedStatement.executeUpdate(PgPreparedStatement.java:157)
                    \tat com.zaxxer.hikari.pool.ProxyPreparedStatement.executeUpdate(ProxyPreparedStatement.java:61)
                    \tat shop.orders.OrderRepository.insertLine(OrderRepository.java:84)
                    \t... 46 more
                    """;

    static final String BANK_TIMEOUT =
            """
            \tat java.net.http/jdk.internal.net.http.HttpClientImpl.send(HttpClientImpl.java:954)
            \tat java.net.http/jdk.internal.net.http.HttpClientFacade.send(HttpClientFacade.java:133)
            \tat shop.payment.BankClient.charge(BankClient.java:63)
            \tat org.springframework.retry.support.RetryTemplate.doExecute(RetryTemplate.java:357)
            \tat org.springframework.retry.support.RetryTemplate.execute(RetryTemplate.java:230)
            \tat shop.payment.PaymentResource.post(PaymentResource.java:35)
            """
                    + SERVER;

    private DemoStackTraces() {}
}
