using System.Globalization;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Security.Tokens;
using Microsoft.AspNetCore.Http;
using NodeDevices = Gossip.Devices;
using NodeDuration = Gossip.Core.Primitives.Duration;
using NodeResources = Gossip.Resources;

namespace Gossip.Cli.Verbs;

/// <summary>Reads the values of <c>gossip run</c>'s options. Each throws a <see cref="CliFailure"/> that names the option.</summary>
static class RunTexts
{
    public static Uri? Engine(string option, string text) => text == "none" ? null
        : Uri.TryCreate(text, UriKind.Absolute, out var endpoint) && endpoint.Scheme is "unix" or "tcp" or "http" or "https" ? endpoint
        : throw new CliFailure($"{option} '{text}' is neither none nor an address such as unix:///var/run/docker.sock", 2);

    public static TimeSpan Duration(string option, string text) => NodeDuration.TryRead(text, out var duration)
        ? duration
        : throw new CliFailure($"{option} '{text}' is not a duration such as 30s, 3m or 0", 2);

    public static (string Key, string Value) Label(string text) => text.IndexOf('=') is > 0 and var at
        ? (text[..at], text[(at + 1)..])
        : throw new CliFailure($"--label '{text}' is not key=value", 2);

    public static Taint Taint(string text) => TaintReader.TryParse(text, out var taint)
        ? taint
        : throw new CliFailure($"--taint '{text}' is not key=value:NoSchedule, :PreferNoSchedule or :NoExecute", 2);

    public static (string Score, int Weight) Weight(string text) =>
        text.LastIndexOf('=') is > 0 and var at
        && int.TryParse(text.AsSpan(at + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var weighs)
            ? (text[..at], weighs)
            : throw new CliFailure($"--score-weight '{text}' is not NAME=N with a whole number", 2);

    public static Devices Devices(string text)
    {
        var kinds = NodeDevices.Kinds;
        var parts = text.Split(':');
        return parts.Length == 3 && kinds.Contains(parts[0]) && parts[1].Length > 0
            && int.TryParse(parts[2], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            && count is > 0 and <= NodeDevices.InGroupMost
            ? NodeDevices.WholeOnes(parts[0], parts[1], count)
            : throw new CliFailure($"--device '{text}' is not KIND:MODEL:COUNT with a kind of {string.Join(", ", kinds)} "
                + $"and a count of 1 to {NodeDevices.InGroupMost}", 2);
    }

    public static Resources Resources(Resources machine, string? cpu, string? memory, int? pods, string? bandwidth)
    {
        string problem;
        if (cpu is not null)
        {
            if (!Quantity.TryReadMilli(cpu, out var milli, out problem)) throw Wrong("--cpu", problem);
            machine = machine with { Cpu = new MilliCpu(milli) };
        }
        if (memory is not null)
        {
            if (!Quantity.TryReadWhole(memory, out var bytes, out problem)) throw Wrong("--memory", problem);
            machine = machine with { Memory = new Bytes(bytes) };
        }
        if (bandwidth is not null)
        {
            if (!Quantity.TryReadWhole(bandwidth, out var bits, out problem))
                throw Wrong("--bandwidth", $"{problem}; expected bits per second, such as 1G or 500M");
            machine = machine with { Extended = [new ExtendedResource(NodeResources.Bandwidth, bits)] };
        }
        if (pods < 0) throw new CliFailure($"--pods {pods}: must not be negative", 2);
        return machine with { Pods = pods ?? machine.Pods };
    }

    public static (string Resource, long Amount) Offer(string text)
    {
        if (text.Split('=') is not [var resource, var count] || !long.TryParse(count, CultureInfo.InvariantCulture, out var amount))
            throw Wrong("--offer", $"'{text}' is not NAME=COUNT, such as licence=2");
        return Node.Workloads.ResourceName.OfferError(resource, amount) is { } error ? throw Wrong("--offer", error) : (resource, amount);
    }

    static CliFailure Wrong(string option, string problem) => new($"{option}: {problem}", 2);

    public static StaticTokens Tokens(string file)
    {
        try
        {
            return new StaticTokens(SecretFile.ReadAll(file, $"--token-file {file}", "its tokens give access to the cluster").Split('\n'));
        }
        catch (FormatException wrong)
        {
            throw new CliFailure($"--token-file {file}: {wrong.Message}", 2);
        }
    }

    /// <summary>A name that clients call the API by, with the port that they add to it.</summary>
    public static string ApiName(string text, int port)
    {
        var host = new HostString(text);
        if (host.Host.Length == 0 || Uri.CheckHostName(host.Host.Trim('[', ']')) == UriHostNameType.Unknown || text.Contains('/'))
            throw new CliFailure($"--api-name '{text}' is not a name or name:port", 2);
        return host.Port is null ? new HostString(host.Host, port).Value! : text;
    }
}
