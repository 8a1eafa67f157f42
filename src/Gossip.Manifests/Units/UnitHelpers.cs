namespace Gossip.Formats.Units;

/// <summary>
/// The two jobs of <see cref="UnitRunner"/> that a shell cannot do: listening on a socket, and adopting a daemon. They need only the Perl
/// that every Debian has. They report through files in the runner's directory.
/// </summary>
static class UnitHelpers
{
    public const string ListenerVariable = "GOSSIP_UNIT_LISTENER", ReaperVariable = "GOSSIP_UNIT_REAPER";

    /// <summary>
    /// Takes the path of a socket for sd_notify(3), which may be empty, and those of syslog sockets, whose messages it prints. It writes
    /// <c>listening</c>, <c>ready</c>, and in <c>extended</c> the tenths of a second that a slow start asks for.
    /// </summary>
    public const string Listener = """
        use Socket;
        my ($notify, $parent, $all, $ending, %sockets) = ($ARGV[0], getppid);
        sub put { open my $file, '>', 'new'; print $file "$_[1]\n"; close $file; rename 'new', $_[0] }
        for my $path (grep length, @ARGV) {
          socket $sockets{$path}, AF_UNIX, SOCK_DGRAM, 0;
          unlink $path;
          bind $sockets{$path}, pack_sockaddr_un $path or die "cannot listen on $path: $!\n";
          chmod 0666, $path;
          vec($all, fileno $sockets{$path}, 1) = 1;
        }
        $SIG{TERM} = sub { $ending = time };
        put 'listening';
        while (getppid == $parent && (!$ending || time < $ending + 2)) {
          my $isLast = $ending;
          if (select(my $readable = $all, undef, undef, $isLast ? 0 : 1) <= 0) { $isLast ? last : next }
          for my $path (keys %sockets) {
            defined recv $sockets{$path}, my $text, 65536, MSG_DONTWAIT or next;
            if ($path ne $notify) { $text =~ s/\A<\d+>(\w{3} [ \d]\d [\d:]{8} )?|[\n\0]+\z//g; print STDERR "$text\n"; next }
            put 'extended', int $1 / 1e5 + 1 if $text =~ /^EXTEND_TIMEOUT_USEC=(\d{1,15})$/m;
            put 'ready' if $text =~ /^READY=1$/m;
          }
        }
        """;

    /// <summary>
    /// Runs a command that forks, and stands in for its daemon: as their subreaper (prctl(2)) it finds all the processes, and learns the
    /// main one's exit code. It writes that one's id to <c>ready</c>, and SIGTERM makes it stop them.
    /// </summary>
    public const string Reaper = """
        my ($pidFile, $guesses, $prefixes, $signal, $mode, $timeout, @command) = @ARGV;
        my ($began, $main, $stopping, $alone, %exit) = time;
        my $prctl = {x86_64 => 157, aarch64 => 167}->{`uname -m` =~ s/\s//r};
        $prctl && syscall($prctl, 36, 1, 0, 0, 0) == 0 or die "cannot adopt a daemon on this system\n";
        delete $ENV{PERL_BADLANG};
        $SIG{CHLD} = sub {};
        $SIG{TERM} = sub { $stopping = 1 };
        my $starter = fork // die "cannot fork: $!\n";
        $starter or exec 'setsid', @command or exit 203;
        sub pause {
          select undef, undef, undef, shift;
          my $pid;
          while (($pid = waitpid -1, 1) > 0) { $exit{$pid} = $? & 127 ? 128 + ($? & 127) : $? >> 8 if $pid == $starter || $pid == $main }
          $alone = $pid < 0;
        }
        sub children {
          my %children;
          opendir my $all, '/proc';
          for my $pid (grep /^\d+$/, readdir $all) {
            open my $stat, '<', "/proc/$pid/stat" or next;
            push @{$children{$1}}, $pid if <$stat> =~ /.*\) [^Z] (\d+)/s;
          }
          \%children;
        }
        sub family {
          my ($children, @all) = (children, $$);
          for (my $i = 0; $i < @all; $i++) { push @all, @{$children->{$all[$i]}} }
          @all[1 .. $#all];
        }
        sub find {
          if (!$pidFile) { my @own = @{children->{$$}}; return $guesses && @own == 1 ? $own[0] : 0 }
          open my $file, '<', $pidFile or return 0;
          my ($pid) = <$file> =~ /^\s*(\d+)/;
          (stat $file)[9] >= $began - 1 && grep($_ == $pid, family) ? $pid : 0;
        }
        sub lives { $main && !exists $exit{$main} && kill 0, $main }
        pause 0.05 until $stopping || exists $exit{$starter};
        my $code = $prefixes =~ /-/ ? 0 : $exit{$starter};
        warn "ExecStart exited with code $code\n" if $code;
        pause 0.05 until $code || $stopping || ($main = find) || !$pidFile || $alone;
        if (!$code && !$stopping && $pidFile && !$main) { warn "no process is left, and none wrote $pidFile\n"; $code = 1 }
        for (my $found = time; !$code && !$stopping;) {
          open my $file, '>', 'main'; print $file $main || '', "\n"; close $file; rename 'main', 'ready';
          pause 1 while !$stopping && ($main ? lives : !$alone);
          last if $stopping || $alone;
          # Another process has taken over, or the guess was one that only forked again.
          my $next = find;
          $pidFile ? $next : !$exit{$main} && time < $found + 3 or last;
          $main = $next;
        }
        kill $signal, $mode && $main ? grep(lives, $main) : family;
        for (my $end = time + $timeout; pause(0.05), !$alone;) {
          $code = 124 if $timeout > 0 && time > $end;
          kill 9, family if $code == 124 || $mode && $main && !lives;
        }
        unlink $pidFile if $pidFile && $main;
        exit($code || $exit{$main} || 0);
        """;
}
