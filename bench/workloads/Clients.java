import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Scanner;

/** The Java applications of bench/libraries: Clients NAME CLIENTS. */
public class Clients {
    public static void main(String[] arguments) throws Exception {
        var setsIsolation = arguments[0].equals("hikari-isolation");
        var clients = Integer.parseInt(arguments[1]);
        var variables = System.getenv();
        var pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://%s:%s/%s?sslmode=disable".formatted(
            variables.get("PGHOST"), variables.get("PGPORT"), variables.get("PGDATABASE")));
        pool.setUsername(variables.get("PGUSER"));
        pool.setPassword(variables.get("PGPASSWORD"));
        pool.setMaximumPoolSize(clients);

        // HikariCP connects in the background, which must finish before the measurement.
        var all = new ArrayList<Connection>();
        while (all.size() < clients) all.add(pool.getConnection());
        for (var connection : all) connection.close();

        for (var input = new Scanner(System.in); input.hasNextInt(); System.out.println("done")) {
            int first = input.nextInt(), end = input.nextInt();
            var threads = new ArrayList<Thread>();
            while (threads.size() < clients) {
                var client = threads.size();
                threads.add(new Thread(() -> {
                    for (var step = first; step < end; step++) {
                        try (var connection = pool.getConnection()) {
                            if (step % 3 == 2) write(connection, client, step, setsIsolation);
                            else read(connection, (50 * client + step) % 1000);
                        } catch (SQLException error) {
                            System.out.println("error " + error.getMessage().replace('\n', ' '));
                        }
                    }
                }));
            }
            threads.forEach(Thread::start);
            for (var thread : threads) thread.join();
        }
        pool.close();
    }

    static void read(Connection connection, int account) throws SQLException {
        var sql = "SELECT balance || ' ' || current_setting('transaction_isolation') FROM accounts WHERE id = ?";
        expect(connection, 7 * account + " read committed", sql, account);
    }

    /** Sets the isolation level as Spring's @Transactional does. HikariCP resets it afterward. */
    static void write(Connection connection, int client, int step, boolean setsIsolation) throws SQLException {
        if (setsIsolation) connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
        connection.setAutoCommit(false);
        var sql = "INSERT INTO payments (client, step) VALUES (?, ?) RETURNING current_setting('transaction_isolation')";
        expect(connection, setsIsolation ? "repeatable read" : "read committed", sql, client, step);
        connection.commit();
    }

    static void expect(Connection connection, String expected, String sql, int... values) throws SQLException {
        try (var statement = connection.prepareStatement(sql)) {
            for (var i = 0; i < values.length; i++) statement.setInt(i + 1, values[i]);
            var rows = statement.executeQuery();
            var found = rows.next() ? rows.getString(1) : "no row";
            if (!found.equals(expected)) throw new SQLException("got " + found + " instead of " + expected);
        }
    }
}
