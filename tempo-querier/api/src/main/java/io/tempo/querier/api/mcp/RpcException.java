package io.tempo.querier.api.mcp;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

/** Thrown if an MCP request cannot be answered. It has the JSON-RPC error code. */
final class RpcException extends Exception {

    static final int PARSE_ERROR = -32700;
    static final int INVALID_REQUEST = -32600;
    static final int UNKNOWN_METHOD = -32601;
    static final int INVALID_PARAMS = -32602;
    static final int UNKNOWN_RESOURCE = -32002;
    static final int HEADER_MISMATCH = -32020;
    static final int UNSUPPORTED_REVISION = -32022;

    private static final long serialVersionUID = 1L;

    private final int code;

    /** Details for the client; null if there are none. */
    private final ObjectNode data;

    RpcException(int code, String message) {
        this(code, message, null);
    }

    RpcException(int code, String message, ObjectNode data) {
        super(message, null, false, false);
        this.code = code;
        this.data = data;
    }

    static RpcException invalidRequest(String message) {
        return new RpcException(INVALID_REQUEST, message);
    }

    static RpcException invalidParams(String message) {
        return new RpcException(INVALID_PARAMS, message);
    }

    int code() {
        return code;
    }

    ObjectNode toJson() {
        ObjectNode error =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("code", code)
                        .put("message", getMessage());
        return data == null ? error : error.set("data", data);
    }
}
