using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Templates;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Model;
using static Gossip.Formats.Compose.Mapping.Json;

namespace Gossip.Formats.Compose.Mapping;

/// <summary>A service's health check. As in Docker, whatever the file leaves out is taken from the image's <c>HEALTHCHECK</c>.</summary>
sealed class Health(Service service, ImageDescription? image)
{
    /// <summary>The most that a probe may have. Docker never kills a container for its health.</summary>
    const int NeverGivesUp = 1_000_000;

    /// <summary>Published ports open only when the check has passed, so it is not left to an interval of 30 s.</summary>
    const int MaxStartSeconds = 2;

    const int MaxSeconds = 86_400;

    readonly Entry written = service["healthcheck"];

    public bool HasCheck => !IsDisabled && Test.Length > 0;

    bool IsDisabled => written["disable"].IsTrue || Test is ["NONE", ..];

    string[] Test => written["test"].Items.Count > 0 ? [.. written["test"].Texts] : [.. image?.HealthCheck?.Test ?? []];

    int Interval => Seconds("interval", image?.HealthCheck?.Interval, 30);

    public JsonObject? StartupProbe() =>
        Probe(Math.Min(Seconds("start_interval", image?.HealthCheck?.StartInterval, Interval), MaxStartSeconds), NeverGivesUp);

    public JsonObject? ReadinessProbe()
    {
        var retries = written["retries"].Number is > 0 and { } count ? count : image?.HealthCheck?.Retries is > 0 and { } own ? own : 3;
        return Probe(Interval, (int)Math.Min(retries, NeverGivesUp));
    }

    public (string, string?)[] Annotations(IReadOnlyList<PodPort> ports) =>
        HasCheck ? [(PodTrouble.StartPeriodKey, $"{Scalars.Format(Seconds("start_period", image?.HealthCheck?.StartPeriod, 0))}s")]
        : service.IsJob ? []
        : [(StartCheckTerms.Prefix + service.Name, StartCheck(ports).ToString())];

    /// <summary>A service that turns its check off is not tested for ports either.</summary>
    StartCheckTerms StartCheck(IReadOnlyList<PodPort> ports)
    {
        if (IsDisabled) return new StartCheckTerms([], AreOptional: false);
        var published = ports.Where(port => port is { Protocol: "tcp" } && (port.IsPublic || port.IsOfSite || port.HostPort is not null))
            .ToList();
        var exposed = (image?.Ports ?? []).Select(port => port.Split('/')).Where(parts => parts is [_] or [_, "tcp"])
            .Select(parts => Scalars.Count(parts[0]) ?? 0);
        var numbers = published.Count > 0 ? published.Select(port => port.Number)
            : ports.Where(port => port.Protocol == "tcp").Select(port => port.Number).Concat(exposed);
        return new StartCheckTerms(
            [.. numbers.Where(port => port is > 0 and <= ushort.MaxValue).Distinct().Take(StartCheckTerms.MaxPorts)
                .Select(port => (ushort)port)],
            AreOptional: published.Count == 0);
    }

    public void Check(Diagnostics diagnostics)
    {
        if (HasCheck && Command is null)
            diagnostics.Error(
                written["test"].Or(service["image"]), "must have as its health check a text, or a list of CMD or CMD-SHELL and a command");
        if (image is not null && !HasCheck && !IsDisabled && written.Without("disable").Fields.Count > 0)
            diagnostics.Warn(written, "has no effect without 'test': the image has no HEALTHCHECK");
    }

    string[]? Command => Test switch
    {
        ["CMD", _, ..] words => words[1..],
        ["CMD-SHELL", _, ..] words => ["/bin/sh", "-c", .. words[1..]],
        _ => null,
    };

    JsonObject? Probe(int period, int failures) => !HasCheck ? null : Map(
        ("exec", Map(("command", TextList(Command ?? [])))), ("periodSeconds", period),
        ("timeoutSeconds", Seconds("timeout", image?.HealthCheck?.Timeout, 30)), ("failureThreshold", failures));

    int Seconds(string key, TimeSpan? ofImage, int otherwise) => Container.WholeSeconds(
        written[key], ofImage > TimeSpan.Zero ? (int)Math.Min(Math.Ceiling(ofImage.Value.TotalSeconds), MaxSeconds) : otherwise);
}
