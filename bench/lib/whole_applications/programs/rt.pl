# For each token, this creates a ticket with a comment and a topic, through Request Tracker's own classes.
use v5.36;
use lib '/usr/share/request-tracker5/lib';
use RT -init;

sub check ($result, @details) { $result or die $details[-1] // 'a step had no result' }

$| = 1;
while (my $token = <STDIN>) {
    chomp $token;
    my $is_done = eval {
        my ($ticket, $topic, $link) = map { "RT::$_"->new(RT->SystemUser) } qw(Ticket Topic ObjectTopic);
        check $ticket->Create(Queue => 'General', Subject => $token);
        check $ticket->Comment(Content => $token);
        check $topic->Create(Name => $token, Parent => 0, ObjectType => 'RT::System', ObjectId => 1);
        check $link->Create(Topic => $topic->Id, ObjectType => 'RT::Ticket', ObjectId => $ticket->Id);
    };
    say $is_done ? 'done' : 'error ' . $@ =~ s/\s+/ /gr;
}
