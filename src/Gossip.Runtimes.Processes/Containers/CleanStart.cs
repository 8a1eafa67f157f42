using System.Diagnostics;
using System.Text;

namespace Gossip.Runtimes.Processes.Containers;

/// <summary>
/// The words before a container's program that give it what shells between the node and the program would keep from it: signals as the
/// kernel has them, though the node ignores SIGPIPE and may have been started by <c>nohup</c>, and variables whose names a shell does
/// not take (<c>http.port</c>).
/// </summary>
static class CleanStart
{
    static readonly string? Env = InstalledPrograms.Find("env");

    /// <summary>This mode does not cache a timeout.</summary>
    static readonly Lazy<bool> ResetsSignals =
        new(() => Env is not null && Succeeds(Env, "--default-signal", "true"), LazyThreadSafetyMode.PublicationOnly);

    /// <inheritdoc cref="ResetsSignals"/>
    static readonly Lazy<bool> ExpandsVariables = new(
        () => Env is not null && Succeeds(Env, "A=1", Env, "-S", "-u A -- 'a.b'=${A}", "printenv", "a.b"),
        LazyThreadSafetyMode.PublicationOnly);

    /// <summary>
    /// Repeats each such variable under a name that shells pass on. Its value then stays out of the command line of the container's
    /// shell, which every user of the machine can read.
    /// </summary>
    public static void AddAliases(Dictionary<string, string> variables)
    {
        foreach (var name in variables.Keys.Where(name => !IsOfShell(name) && ExpandsVariables.Value).ToArray())
            variables[AliasOf(name)] = variables[name];
    }

    /// <summary>The program and its arguments, with those words before them.</summary>
    /// <param name="variables">The environment in which the words run. That of an earlier release's container has no aliases.</param>
    public static IEnumerable<string> Of(IEnumerable<string> command, IReadOnlyDictionary<string, string> variables)
    {
        if (Env is null) return command;
        var words = new List<string> { Env };
        if (ResetsSignals.Value) words.Add("--default-signal");
        var dropped = variables.Keys.Where(name => !IsOfShell(name)).ToList();
        var hasAliases = dropped.Count > 0 && dropped.TrueForAll(name => variables.ContainsKey(AliasOf(name)));
        if (hasAliases) words.AddRange(["-S", Renaming(dropped)]);
        else words.AddRange(dropped.Select(name => $"{name}={variables[name]}"));
        if (words.Count == 1) return command;
        var program = command.First();
        if (program.Contains('=')) words.AddRange([ContainerShell.ShellPath, "-c", "exec \"$@\"", "gossip-start"]); // no variable of env's
        return words.Concat(command);
    }

    /// <summary>For runc, which may start the container before it has replaced the ignored signals with its handlers.</summary>
    public static IEnumerable<string> Of(IEnumerable<string> command) => Of(command, new Dictionary<string, string>());

    static string AliasOf(string name) => $"GOSSIP_ALIAS_{Convert.ToHexString(Encoding.UTF8.GetBytes(name))}";

    /// <summary>For <c>env -S</c>, which expands the aliases before it unsets them.</summary>
    static string Renaming(List<string> names) =>
        string.Concat(names.Select(name => $"-u {AliasOf(name)} ")) + "--"
        + string.Concat(names.Select(name => $" '{name.Replace(@"\", @"\\").Replace("'", @"\'")}'=${{{AliasOf(name)}}}"));

    /// <summary>A name that every shell hands on.</summary>
    static bool IsOfShell(string name) =>
        name.Length > 0 && !char.IsAsciiDigit(name[0]) && name.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');

    /// <summary>Whether the tool knows the option; busybox' does not.</summary>
    static bool Succeeds(string program, params string[] arguments) =>
        ProgramRunner.RunAsync(new ProcessStartInfo(program, arguments), TimeSpan.FromMinutes(1)).GetAwaiter().GetResult().ExitCode == 0;
}
