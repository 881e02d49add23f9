# The worker for DBD::Pg, which has no pool. It ignores timeouts. ../workload.py describes the protocol.
use v5.36;
use DBI;
use DBD::Pg;
use Time::HiRes 'sleep';

my ($dbh, @errors);

sub note_error () {
    push @errors, "[$DBI::state] $@";
}

sub run_optional ($sql, $token) {
    eval {
        $dbh->do('savepoint optional');
        $dbh->do($sql, undef, $token);
        $dbh->do('release optional');
    } and return;
    note_error();
    $dbh->do('rollback to optional');
}

# On return, DBD::Pg frees the last statement with DEALLOCATE, and ignores the result.
sub run_steps ($token, @steps) {
    my $statement;
    for (@steps) {
        my ($verb, $argument) = split / /, $_, 2;
        if ($verb eq 'pause') {
            sleep $argument / 1000;
        } elsif ($verb eq 'try') {
            run_optional($argument, $token);
        } else {
            $statement = $dbh->prepare($argument, {pg_prepare_now => 1});
            $statement->execute($token);
        }
    }
}

$| = 1;
say $DBD::Pg::VERSION;
while (my $line = <STDIN>) {
    chomp $line;
    my ($token, $ending, undef, @steps) = split /\t/, $line;
    my $outcome = 'failed';
    @errors = ();
    eval {
        $dbh //= DBI->connect('dbi:Pg:', undef, undef, {RaiseError => 1, PrintError => 0});
        if ($ending eq 'autocommit') {
            $outcome = 'unknown';
        } else {
            $dbh->begin_work;
        }
        run_steps($token, @steps);
        if ($ending eq 'commit') {
            $outcome = 'unknown';
            $dbh->commit or die 'commit returned false';
        } elsif ($ending eq 'rollback') {
            $dbh->rollback;
        }
        $outcome = $ending eq 'rollback' ? 'rolled-back' : 'committed';
    } or do {
        note_error();
        undef $dbh unless eval { $dbh->rollback unless $dbh->{AutoCommit}; $dbh->ping };
    };
    say join "\t", $token, $outcome, join(' | ', @errors) =~ s/\s+/ /gr;
}
