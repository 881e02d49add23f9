import com.zaxxer.hikari.HikariDataSource;
import java.sql.SQLException;
import java.util.concurrent.locks.LockSupport;

/** The HikariCP pool of bench/restarts: Pools NAME default|advised WORKERS PAUSE_MS. Runs until its input ends. */
public class Pools {
    public static void main(String[] arguments) throws Exception {
        int workers = Integer.parseInt(arguments[2]), pause = Integer.parseInt(arguments[3]);
        var variables = System.getenv();
        var pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://%s:%s/%s?sslmode=disable".formatted(
            variables.get("PGHOST"), variables.get("PGPORT"), variables.get("PGDATABASE")));
        pool.setUsername(variables.get("PGUSER"));
        pool.setPassword(variables.get("PGPASSWORD"));
        pool.setMaximumPoolSize(workers);
        if (arguments[1].equals("advised")) pool.setMaxLifetime(30_000);

        for (var worker = 0; worker < workers; worker++) {
            new Thread(() -> {
                while (true) {
                    try (var connection = pool.getConnection(); var statement = connection.createStatement()) {
                        statement.execute("select 42");
                        System.out.println("ok");
                    } catch (SQLException error) {
                        System.out.println("error " + error.getMessage().replace('\n', ' '));
                    }
                    LockSupport.parkNanos((long) (pause * 1e6 * (0.8 + 0.4 * Math.random())));
                }
            }).start();
        }
        System.in.readAllBytes();
        System.exit(0);
    }
}
