package com.example.shop;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;

/** A web service with a database and no tracing code: the Java agent creates its spans. */
public final class Shop {

    private Shop() {}

    /** Listens on a free port, and prints it. */
    public static void main(String[] args) throws IOException, SQLException {
        Connection database = DriverManager.getConnection("jdbc:h2:mem:shop");
        try (Statement statement = database.createStatement()) {
            statement.execute("CREATE TABLE orders (item VARCHAR)");
        }
        HttpServer server =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/checkout", request -> checkout(request, database));
        server.start();
        System.out.println(server.getAddress().getPort());
    }

    private static void checkout(HttpExchange request, Connection database) throws IOException {
        try (request;
                Statement statement = database.createStatement()) {
            statement.execute("INSERT INTO orders VALUES ('book')");
            request.sendResponseHeaders(204, -1);
        } catch (SQLException e) {
            throw new IOException(e);
        }
    }
}
