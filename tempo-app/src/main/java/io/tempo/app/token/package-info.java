/** {@code tempo token}: creates tokens. It needs no server and writes no file. */
package io.tempo.app.token;
