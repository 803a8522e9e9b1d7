# knock.pl TIMEOUT_MS COUNT ADDRESS...: sends COUNT concurrent connection requests to a closed port of each address.
# For each address, it prints the number of responses and the fastest response time in ms ("-" if there was none).
use strict;
use warnings;
use Socket;
use Errno qw(EINPROGRESS);
use Fcntl;

my ($timeout_ms, $count, @addresses) = @ARGV;
my $port = 9;
my $nr_clock_gettime = ((POSIX_machine()) eq 'aarch64') ? 113 : 228;

sub POSIX_machine { require POSIX; return (POSIX::uname())[4]; }

sub now_ms {
    my $spec = "\0" x 16;
    syscall($nr_clock_gettime, 1, $spec);
    my ($seconds, $nanos) = unpack('qq', $spec);
    return $seconds * 1000 + $nanos / 1e6;
}

my $started = now_ms();
my (%waiting, %responses, %fastest);
for my $address (@addresses) {
    $responses{$address} = 0;
    for (1 .. $count) {
        socket(my $socket, PF_INET, SOCK_STREAM, 0) or die "socket: $!";
        fcntl($socket, F_SETFL, O_NONBLOCK) or die "fcntl: $!";
        if (connect($socket, sockaddr_in($port, inet_aton($address))) || $! != EINPROGRESS) { count_response($address); next; }
        $waiting{ fileno($socket) } = [ $socket, $address ];
    }
}
while (%waiting) {
    my $left = $timeout_ms - (now_ms() - $started);
    last if $left <= 0;
    my $set = '';
    vec($set, $_, 1) = 1 for keys %waiting;
    next unless select(undef, my $ready = $set, undef, $left / 1000) > 0;
    for my $fd (keys %waiting) {
        next unless vec($ready, $fd, 1);
        my ($socket, $address) = @{ delete $waiting{$fd} };
        count_response($address);
        close($socket);
    }
}
print "$_ $responses{$_} ", $fastest{$_} // '-', "\n" for @addresses;

sub count_response {
    my ($address) = @_;
    $responses{$address}++;
    $fastest{$address} //= now_ms() - $started;
}
