# The worker for Ruby's pg.
require 'digest'
require 'pg'

$stdout.sync = true
connections = []
puts "pg #{PG::VERSION}, libpq #{PG.library_version}"
$stdin.each_line(chomp: true) do |line|
  command, argument = line.split(' ', 2)
  connection = connections.first
  digest = Digest::SHA256.new
  case command
  when 'connect'
    connections << PG.connect(host: '127.0.0.1', port: argument.to_i, user: 'postgres', sslmode: 'require')
  when 'close'
    connections.shift.close
  when 'rows'
    connection.exec(argument).each_row { |row| digest << row.first }
  when 'copy'
    connection.copy_data(argument) do
      while (data = connection.get_copy_data)
        digest << data
      end
    end
  when 'error'
    begin
      connection.exec(argument)
    rescue PG::RaiseException => e
      digest << e.result.error_field(PG::PG_DIAG_MESSAGE_PRIMARY)
    end
  when 'notifications'
    argument.to_i.times { connection.wait_for_notify { |_channel, _pid, payload| digest << payload } }
  end
  puts digest.hexdigest
end
