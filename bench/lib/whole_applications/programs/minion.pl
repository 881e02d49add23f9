# With arguments, this runs Minion's commands. Otherwise it enqueues a job for each token, and waits for its result.
use Mojolicious::Lite -signatures;

plugin Minion => {Pg => "postgresql://app:app\@127.0.0.1:$ENV{DATABASE_PORT}/app"};
app->minion->add_task(echo => sub ($job, $token) {
    my $guard = $job->minion->guard($token, 60) or die 'the job runs twice';
    $job->note(token => $token);
    $job->finish($token);
});
if (@ARGV) {
    app->start;
    exit;
}

$| = 1;
while (my $token = <STDIN>) {
    chomp $token;
    my $is_done = eval {
        my $job = app->minion->job(app->minion->enqueue(echo => [$token]));
        my $info;
        select undef, undef, undef, 0.2 until ($info = $job->info)->{state} =~ /finished|failed/;
        $info->{result} eq $token or die $info->{result};
    };
    say $is_done ? 'done' : 'error ' . $@ =~ s/\s+/ /gr;
}
