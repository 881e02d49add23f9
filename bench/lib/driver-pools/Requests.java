import com.zaxxer.hikari.HikariDataSource;
import java.util.Scanner;
import java.util.concurrent.Executors;

/** Runs the requests of bench/incidents on HikariCP. bench/lib/traffic.py describes the protocol. */
public class Requests {
    public static void main(String[] arguments) throws Exception {
        var timeout = (int) Math.ceil(Double.parseDouble(arguments[2]));
        var variables = System.getenv();
        var pool = new HikariDataSource();
        pool.setJdbcUrl("jdbc:postgresql://%s:%s/%s?sslmode=disable&ApplicationName=%s".formatted(
            variables.get("PGHOST"), variables.get("PGPORT"), variables.get("PGDATABASE"), variables.get("PGAPPNAME")));
        pool.setUsername(variables.get("PGUSER"));
        pool.setPassword(variables.get("PGPASSWORD"));
        pool.setMaximumPoolSize(Integer.parseInt(arguments[1]));
        pool.setConnectionTimeout(timeout * 1000L);
        Class.forName("org.postgresql.Driver");

        var threads = Executors.newCachedThreadPool();
        System.out.println("ready");
        for (var input = new Scanner(System.in); input.hasNextLine(); ) {
            var request = input.nextLine().split("\t");
            threads.execute(() -> System.out.println(request[0] + "\t" + run(pool, request, timeout)));
        }
        System.exit(0);
    }

    static String run(HikariDataSource pool, String[] request, int timeout) {
        try (var connection = pool.getConnection()) {
            for (var i = 1; i < request.length; i++) {
                if (request[i].startsWith("\\sleep ")) {
                    Thread.sleep((long) (1000 * Double.parseDouble(request[i].substring(7))));
                } else if (request[i].equals("begin") || request[i].equals("commit")) {
                    connection.setAutoCommit(request[i].equals("commit"));
                } else {
                    try (var statement = connection.prepareStatement(request[i])) {
                        statement.setQueryTimeout(timeout);
                        statement.execute();
                    }
                }
            }
            return "ok";
        } catch (Exception error) {
            return error.toString().replace('\n', ' ');
        }
    }
}
