using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>What a service's commands may do. The runner restricts each command, because it needs more rights itself.</summary>
sealed partial class ServiceSandbox(Unit unit, UnitPod pod)
{
    public const string GuardVariable = "GOSSIP_UNIT_GUARD";

    /// <summary>
    /// The last program before a command. Its arguments are the seccomp filter, the paths of <c>NoExecPaths=</c> and of <c>ExecPaths=</c>,
    /// and the command. Landlock only has rules that allow, so each directory above a forbidden path is replaced by its entries.
    /// Its right to move files between directories is granted everywhere, because it is denied otherwise.
    /// </summary>
    public const string Guard = """
        my ($filter, $forbidden, $allowed, @command) = @ARGV;
        delete $ENV{PERL_BADLANG};
        sub fail { print STDERR "$_[1]: $!\n"; exit $_[0] }
        my $prctl = {x86_64 => 157, aarch64 => 167}->{`/bin/uname -m` =~ s/\s//r} or fail 228, 'cannot restrict a command on this system';
        sub restrict { $_[0]->() == 0 || syscall($prctl, 38, 1, 0, 0, 0) == 0 && $_[0]->() == 0 }
        sub real { sysopen my $file, $_[0], 010000000 or return; readlink '/proc/self/fd/' . fileno $file }
        if ($forbidden) {
          my @forbidden = map real($_), split ' ', $forbidden;
          my $move = syscall(444, 0, 0, 1) > 1 ? 1 << 13 : 0;
          my $rules = syscall 444, my $rights = pack('Q', 1 | $move), 8, 0;
          $rules >= 0 or fail 226, 'NoExecPaths= needs a kernel with Landlock';
          my $grant = sub {
            sysopen my $file, $_[0], 010000000 or return;
            syscall 445, $rules, 1, my $rule = pack('Ql', $_[1], fileno $file), 0;
          };
          $grant->('/', $move) if $move;
          for (my @open = map real($_), '/', split ' ', $allowed; defined(my $path = shift @open);) {
            next if -l $path || grep $_ eq $path, @forbidden;
            my $prefix = $path =~ s{/?\z}{/}r;
            if (!grep index($_, $prefix) == 0, @forbidden) { $grant->($path, 1); next }
            opendir my $directory, $path or next;
            push @open, map "$prefix$_", grep !/\A[.][.]?\z/, readdir $directory;
          }
          restrict(sub { syscall 446, $rules, 0 }) or fail 226, 'cannot apply NoExecPaths=';
        }
        if ($filter) {
          my $code = pack 'H*', $filter;
          my $program = pack 'Sx6P', length($code) / 8, $code;
          restrict(sub { syscall $prctl, 22, 2, $program }) or fail 228, 'cannot filter system calls';
        }
        exec { $command[0] } @command or fail 203, "cannot run $command[0]";
        """;

    public void Apply()
    {
        var filter = new ServiceCallFilter(unit).Compile();
        var forbidden = Paths("NoExecPaths");
        pod.Set("Filter", filter);
        pod.Set("NoExec", forbidden);
        pod.Set("Runnable", Paths("ExecPaths"));
        if (filter is not null || forbidden is not null) pod.SetVariable(GuardVariable, Guard.ReplaceLineEndings("\n"));
        pod.Set("Bounding", BoundingSet());
        // An isolated pod sees only its own processes, and cannot use the kernel's keyrings.
        var hidesProcesses = unit.Choice("ProtectProc", "default", "noaccess", "invisible", "ptraceable") != "default";
        var hidesKeys = unit.Choice("KeyringMode", "inherit", "shared", "private") == "private";
        if (hidesProcesses || hidesKeys) pod.RequireIsolation();
    }

    /// <summary>A user namespace leaves a process no capability on its machine, and that is how it is enforced here.</summary>
    public static bool HasPrivateUsers(Unit unit) => unit.Choice("PrivateUsers", "no", "yes", "self", "identity", "full") != "no";

    /// <summary>As changes for setpriv, in their order. Null for none.</summary>
    string? BoundingSet()
    {
        const string None = "-all";
        List<string> changes = [];
        foreach (var entry in unit.Entries.Where(entry => entry.Key == "CapabilityBoundingSet"))
        {
            var (_, isInverted, words) = unit.ListOf(entry);
            if (words.Length == 0) changes.Clear();
            if (!isInverted && changes.Count == 0) changes.Add(None);
            foreach (var word in words)
            {
                if (Capability().IsMatch(word)) changes.Add($"{(isInverted ? '-' : '+')}{word["CAP_".Length..].ToLowerInvariant()}");
                else unit.Invalid(entry, word, "a capability such as CAP_NET_BIND_SERVICE");
            }
        }
        return HasPrivateUsers(unit) ? None : changes.Count == 0 ? null : string.Join(',', changes);
    }

    string? Paths(string key)
    {
        List<string> paths = [];
        foreach (var (entry, word) in unit.Words(unit.All(key), forRunner: true))
        {
            if (word.TrimStart('-', '+') is ['/', ..] path && !path.Any(char.IsWhiteSpace)) paths.Add(path);
            else unit.Invalid(entry, word, "an absolute path without spaces");
        }
        return paths.Count == 0 ? null : string.Join(' ', paths);
    }

    [GeneratedRegex(@"\A(CAP|cap)_[A-Za-z_]+\z")]
    public static partial Regex Capability();
}
