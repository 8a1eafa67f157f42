using System.CommandLine;
using System.Net;
using System.Text.Json.Serialization;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>Options of <c>gossip run</c> for a node that starts later, in another working directory: its paths are absolute.</summary>
/// <param name="Values">By option name. A switch has no values.</param>
sealed record RunFlags(IReadOnlyDictionary<string, string[]> Values)
{
    public static readonly RunFlags None = new(new Dictionary<string, string[]>());

    static readonly string[] Paths = ["--data", "--key-file", "--token-file", "--audit-log", "--registry-ca", "--takeover-command"];

    static readonly string[] Addresses = ["--bind", "--advertise", "--api", "--ingress", "--ingress-tls"];

    /// <summary>The option's value, or null if it is not set.</summary>
    public string? this[string option] => Values.GetValueOrDefault(option)?.LastOrDefault();

    [JsonIgnore]
    public TransportKind Transport => this["--transport"] == "lidgren" ? TransportKind.Lidgren : TransportKind.Sockets;

    /// <summary>The arguments after <c>run</c>.</summary>
    [JsonIgnore]
    public string[] Words => [.. Values.OrderBy(flag => flag.Key, StringComparer.Ordinal).SelectMany(flag =>
        flag.Value.Length == 0 ? [flag.Key] : flag.Value.SelectMany(value => Pair(flag.Key, value)))];

    /// <summary>Those of the options that the user gave, in either form: <c>--data X</c> or <c>--data=X</c>.</summary>
    /// <exception cref="CliFailure">A value cannot be written to a service file.</exception>
    public static RunFlags Given(ParseResult parsed, IEnumerable<Option> options)
    {
        var values = new Dictionary<string, string[]>();
        foreach (var option in options)
            if (parsed.GetResult(option) is { Implicit: false } result)
                values[option.Name] = [.. result.Tokens.Select(token => Normalize(option.Name, token.Value))];
        return new RunFlags(values);
    }

    public bool Has(string option) => Values.ContainsKey(option);

    public RunFlags With(string option, params string[] values) => new(new Dictionary<string, string[]>(Values) { [option] = values });

    public RunFlags With(RunFlags overrides) => overrides.Values.Aggregate(this, (flags, flag) => flags.With(flag.Key, flag.Value));

    public RunFlags WithDefault(string option, Func<string> value) => Has(option) ? this : With(option, value());

    /// <summary>With another address in each option that names this one. Ports stay.</summary>
    public RunFlags Moved(IPAddress from, IPAddress to) => Addresses.Aggregate(this, (flags, option) =>
        IPEndPoint.TryParse(this[option] ?? "", out var named) && named.Address.Equals(from)
            ? flags.With(option, named.Port == 0 ? $"{to}" : $"{new IPEndPoint(to, named.Port)}")
            : flags);

    public RunFlags Only(params string[] options) => new(Values.Where(flag => options.Contains(flag.Key)).ToDictionary());

    public RunFlags Without(string option) => new(Values.Where(flag => flag.Key != option).ToDictionary());

    static string Normalize(string option, string value)
    {
        if (option == "--key") return value;
        if (value.Any(char.IsControl)) throw new CliFailure($"{option} '{value}' contains a control character", 2);
        if (!Paths.Contains(option) || (option, value) is ("--key-file", "-")) return value;
        if (value.Length == 0) throw new CliFailure($"{option} needs a path", 2);
        return Path.TrimEndingDirectorySeparator(Path.GetFullPath(value));
    }

    /// <summary>As a word of its own, <c>@x</c> would be read as a response file and <c>-x</c> as an option.</summary>
    static string[] Pair(string option, string value) => value is ['@' or '-', ..] ? [$"{option}={value}"] : [option, value];
}
