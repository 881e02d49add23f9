# The worker for Active Record and its pool. It only runs transactions, as saving a record does. ../workload.py
# describes the protocol.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", pool: Integer(ENV.fetch("POOL_SIZE")))

def run(token, _ending, _timeout, *steps)
  outcome = "failed"
  ActiveRecord::Base.connection_pool.with_connection do |connection|
    connection.transaction do
      steps.each { |step| connection.exec_query(step.delete_prefix("run "), "SQL", [token], prepare: true) }
      outcome = "unknown"
    end
  end
  [token, "committed", ""]
rescue StandardError => error
  [token, outcome, "[#{error.class}] #{error.message.split.join(" ")}"]
end

$stdout.sync = true
puts ActiveRecord.version
$stdin.each_line(chomp: true) do |line|
  Thread.new { $stdout.write("#{run(*line.split("\t")).join("\t")}\n") }
end
