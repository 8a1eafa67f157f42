# PUT /NAME stores a note in PostgreSQL. GET /NAME returns it, from Redis if it was read in the last minute.
use strict;
use warnings;
use IO::Socket::INET;
use IPC::Open2;

$SIG{INT} = $SIG{TERM} = sub { exit };
$SIG{PIPE} = 'IGNORE';
$SIG{ALRM} = sub { die "timeout\n" };

open my $settings, '<', '/app/redis.conf' or die "cannot read redis.conf: $!\n";
my ($redis_address, $redis_password) = split ' ', <$settings>;

sub sql {
    my ($statement, %values) = @_;
    my @variables = map { "--set=$_=$values{$_}" } keys %values;
    my $psql = open2(my $output, my $input, 'psql', '-qAt', '--set=ON_ERROR_STOP=1', @variables, $ENV{DATABASE_URL});
    print $input $statement;
    close $input;
    chomp(my $result = join '', <$output>);
    waitpid $psql, 0;
    die "psql failed\n" if $?;
    return $result;
}

sub redis {
    my $redis = IO::Socket::INET->new($redis_address) or die "cannot reach redis: $!\n";
    my $reply;
    for my $command (['AUTH', $redis_password], \@_) {
        print $redis '*' . @$command . "\r\n", map { '$' . length . "\r\n$_\r\n" } @$command;
        ($reply = <$redis> // '-closed') =~ /^-/ and die "redis: $reply";
    }
    my ($length) = $reply =~ /^\$(\d+)/ or return '';
    read $redis, my $value, $length;
    return $value;
}

sub respond {
    my ($client) = @_;
    my ($method, $name) = (<$client> // '') =~ m{^(GET|PUT) /([\w-]*) } or return ('400 Bad Request', 'none', '');
    my $length = 0;
    while (<$client>) {
        last unless /\S/;
        $length = $1 if /^content-length: *(\d{1,5})\s/i;
    }
    return ('200 OK', 'none', "PUT or GET /NAME\n") if $name eq '';
    if ($method eq 'PUT') {
        read $client, my $text, $length;
        sql("INSERT INTO notes VALUES (:'name', :'text') ON CONFLICT (name) DO UPDATE SET text = :'text'", name => $name, text => $text);
        redis('DEL', $name);
        return ('200 OK', 'postgres', '');
    }
    my $text = redis('GET', $name);
    return ('200 OK', 'redis', $text) if $text ne '';
    $text = sql("SELECT text FROM notes WHERE name = :'name'", name => $name);
    redis('SET', $name, $text, 'EX', 60);
    return ($text eq '' ? '404 Not Found' : '200 OK', 'postgres', $text);
}

sql('CREATE TABLE IF NOT EXISTS notes (name text PRIMARY KEY, text text)');
my $server = IO::Socket::INET->new(LocalPort => 8080, Listen => 16, ReuseAddr => 1) or die "cannot listen: $!\n";
while (my $client = $server->accept) {
    alarm 30;
    my ($status, $source, $body) = eval { respond($client) };
    alarm 0;
    ($status, $source, $body) = ('500 Internal Server Error', 'none', $@) unless $status;
    print $client "HTTP/1.1 $status\r\nX-Source: $source\r\nContent-Length: " . length($body) . "\r\nConnection: close\r\n\r\n$body";
}
