import com.zaxxer.hikari.HikariDataSource;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.postgresql.jdbc.PgStatement;
import org.postgresql.util.DriverInfo;

/** The worker for pgjdbc and HikariCP: Worker never|always, for autosave. ../workload.py describes the protocol. */
public class Worker implements Runnable {
    private static final HikariDataSource pool = new HikariDataSource();
    private static boolean hasAutosave;

    private final String token, ending;
    private final long timeout;
    private final List<String> steps, errors = new ArrayList<>();
    private String outcome = "failed";

    public static void main(String[] arguments) throws IOException {
        var variables = System.getenv();
        hasAutosave = arguments[0].equals("always");
        pool.setJdbcUrl("jdbc:postgresql://%s:%s/%s?sslmode=%s&autosave=%s".formatted(
            variables.get("PGHOST"), variables.get("PGPORT"), variables.get("PGDATABASE"),
            variables.get("PGSSLMODE"), arguments[0]));
        pool.setUsername(variables.get("PGUSER"));
        pool.setPassword(variables.get("PGPASSWORD"));
        pool.setMaximumPoolSize(Integer.parseInt(variables.get("POOL_SIZE")));

        System.out.println(DriverInfo.DRIVER_VERSION + " with HikariCP");
        var threads = Executors.newCachedThreadPool();
        new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> threads.execute(new Worker(line)));
        System.exit(0);
    }

    private Worker(String line) {
        var fields = List.of(line.split("\t"));
        token = fields.get(0);
        ending = fields.get(1);
        timeout = Long.parseLong(fields.get(2));
        steps = fields.subList(3, fields.size());
    }

    @Override
    public void run() {
        // If a step fails, the pool rolls back.
        try (var connection = pool.getConnection()) {
            connection.setAutoCommit(ending.equals("autocommit"));
            if (ending.equals("autocommit")) outcome = "unknown";
            for (var step : steps) runStep(connection, step.split(" ", 2));
            if (ending.equals("commit")) {
                outcome = "unknown";
                connection.commit();
            } else if (ending.equals("rollback")) {
                connection.rollback();
            }
            outcome = ending.equals("rollback") ? "rolled-back" : "committed";
        } catch (SQLException error) {
            note(error);
        }
        System.out.println(token + "\t" + outcome + "\t" + String.join(" | ", errors).replaceAll("\\s+", " "));
    }

    private void runStep(Connection connection, String[] step) throws SQLException {
        switch (step[0]) {
            case "pause" -> LockSupport.parkNanos(Long.parseLong(step[1]) * 1_000_000);
            case "try" -> runOptional(connection, step[1]);
            default -> execute(connection, step[1]);
        }
    }

    private void runOptional(Connection connection, String sql) throws SQLException {
        var savepoint = hasAutosave ? null : connection.setSavepoint();
        try {
            execute(connection, sql);
        } catch (SQLException error) {
            note(error);
            if (savepoint != null) connection.rollback(savepoint);
        }
    }

    private void execute(Connection connection, String sql) throws SQLException {
        try (var statement = connection.prepareStatement(sql)) {
            // JDBC's own setQueryTimeout takes whole seconds.
            statement.unwrap(PgStatement.class).setQueryTimeoutMs(timeout);
            statement.setString(1, token);
            statement.execute();
        }
    }

    private void note(SQLException error) {
        errors.add("[" + error.getSQLState() + "] " + error.getMessage());
    }
}
