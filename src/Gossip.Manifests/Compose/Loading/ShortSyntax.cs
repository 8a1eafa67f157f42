using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Rewrites the short forms of Compose as the long ones. Whatever is not a short form passes unchanged.</summary>
sealed class ShortSyntax(Diagnostics diagnostics, ExpansionBudget budget)
{
    /// <summary>More than any valid port or mount has.</summary>
    const int MaxParts = 32;

    /// <param name="path">As <see cref="ComposeKey.Path"/>.</param>
    public Entry Expand(string path, Entry entry) => (path, entry) switch
    {
        ("services.build", { Text: { } context }) => entry.AsMap(("context", context)),
        ("services.extends", { Text: { } service }) => entry.AsMap(("service", service)),
        ("services.healthcheck.test", { Text: not null }) => entry.AsList([entry.AsText("CMD-SHELL"), entry]),
        ("services.pull_policy", { Text: "if_not_present" }) => entry.AsText("missing"),
        ("services.env_file", { Text: not null }) => Expand(path, entry.AsList([entry])),
        ("services.env_file" or "include", { List: not null }) => EachText(entry, item => [item.AsMap(("path", item.Text))]),
        ("services.secrets" or "services.configs", { List: not null }) => EachText(entry, item => [item.AsMap(("source", item.Text))]),
        ("services.ports", { List: not null }) => EachText(entry, Ports),
        ("services.volumes", { List: not null }) => EachText(entry, Mount),
        ("services.devices", { List: not null }) => EachText(entry, item => [Device(item)]),
        ("services.networks", { List: not null }) => ByName(entry, item => item.AsText(null)),
        ("services.depends_on", { List: not null }) => ByName(entry, item => item.AsMap(("condition", "service_started"))),
        ("services.ulimits", { Map: not null }) =>
            entry.Select((_, limit) => limit.Text is null ? limit : limit.AsMap(("soft", limit.Text), ("hard", limit.Text))),
        ("services.extra_hosts", { Map: not null }) => entry.AsList(entry.Fields.SelectMany(host =>
            (host.Value.List ?? [host.Value]).Select(address => Host(budget.Spend(address.AsText($"{host.Key}={address.Text}")))))),
        ("services.extra_hosts", { List: not null }) => EachText(entry, item => [Host(item)]),
        ("networks" or "volumes" or "secrets" or "configs", { Map: not null }) => entry.Select((_, resource) => External(resource)),
        _ => entry,
    };

    static Entry EachText(Entry list, Func<Entry, IEnumerable<Entry>> expand) =>
        list.AsList(list.Items.SelectMany(item => item.Text is null ? [item] : expand(item)));

    Entry ByName(Entry list, Func<Entry, Entry> value)
    {
        foreach (var item in list.Items.Where(item => item.Text is null)) diagnostics.Error(item, "must be a name");
        return list.AsMap(list.Items.Where(item => item.Text is not null).Select(item => (item.Text!, value(item))));
    }

    static Entry Host(Entry host) =>
        host.Text!.Split(['=', ':'], 2) is [var name, var address] ? host.AsText($"{name}={address.Trim('[', ']')}") : host;

    /// <summary><c>SOURCE[:TARGET][:PERMISSIONS]</c>.</summary>
    static Entry Device(Entry device)
    {
        var parts = device.Text!.Split(':', 3);
        if (parts is [var only, var access and not ['/', ..]]) parts = [only, only, access];
        return device.AsMap(
            ("source", parts[0]), ("target", parts.ElementAtOrDefault(1) ?? parts[0]),
            ("permissions", parts.ElementAtOrDefault(2) ?? "rwm"));
    }

    /// <summary>The older <c>external: {name: x}</c>.</summary>
    static Entry External(Entry resource) => resource["external"] is { Map.Count: 1 } external && external["name"].IsSet
        ? resource.With("name", external["name"]).With("external", external.AsText("true"))
        : resource;

    /// <summary><c>[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]</c>, where either port may be a range.</summary>
    IEnumerable<Entry> Ports(Entry port)
    {
        var halves = port.Text!.Split('/', 2);
        var parts = halves[0].Split(':', MaxParts);
        var address = parts.Length > 2 && string.Join(':', parts[..^2]).Trim('[', ']') is { Length: > 0 } named ? named : null;
        var published = parts.Length > 1 && parts[^2].Length > 0 ? parts[^2] : null;
        var outer = published is null ? null : Scalars.PortRange(published);
        if (Scalars.PortRange(parts[^1]) is not var (first, count) || published is not null && outer is null)
            return Fail(port, "is not a port: write \"8080:80\", \"127.0.0.1:8080:80\" or \"53:53/udp\", with numbers up to 65535");
        if (count > 1 && outer is { } range && range.Count != count) return Fail(port, "has ranges of different lengths: make them equal");
        // A long range stays one entry, whose target is the range.
        var isWhole = count > ComposeLimits.ShortRange && outer?.First == first && address is null or "0.0.0.0";
        if (!isWhole && count > ComposeLimits.PortsPerService)
            return Fail(port, $"has more than {ComposeLimits.PortsPerService} ports: give them the same numbers outside, and no address");
        return Enumerable.Range(0, isWhole ? 1 : count).Select(i => budget.Spend(port.AsMap(
            ("target", isWhole ? parts[^1] : Scalars.Format(first + i)), ("host_ip", address),
            ("published", count > 1 && outer is { } from ? Scalars.Format(from.First + i) : published),
            ("protocol", halves is [_, { Length: > 0 } protocol] ? protocol.ToLowerInvariant() : null))));
    }

    /// <summary><c>[SOURCE:]TARGET[:OPTIONS]</c>.</summary>
    IEnumerable<Entry> Mount(Entry item)
    {
        var parts = item.Text!.Split(':', MaxParts);
        if (parts is [[_], ['\\', ..] or ['/', ..], ['/', ..], ..]) parts = [$"{parts[0]}:{parts[1]}", .. parts[2..]]; // a Windows drive
        if (parts.Length > 3 || parts.Contains("")) return Fail(item, "is not a mount: write SOURCE:TARGET or SOURCE:TARGET:ro");
        var source = parts.Length > 1 ? parts[0] : null;
        var type = source is ['.' or '/' or '~' or '\\', ..] or [_, ':', ..] ? "bind" : "volume";
        var mount = item.AsMap(("type", type), ("source", source), ("target", parts[Math.Min(1, parts.Length - 1)]));
        foreach (var option in parts.Length == 3 ? parts[2].Split(',', MaxParts) : [])
        {
            Entry Set(string section, string key, string text) => mount.With(section, mount[section].With(key, item.AsText(text)));
            if (option is "ro" or "rw") mount = mount.With("read_only", item.AsText(option == "ro" ? "true" : "false"));
            else if (option == "nocopy") mount = Set("volume", "nocopy", "true");
            else if (option is "z" or "Z") mount = Set("bind", "selinux", option);
            else if (option.TrimStart('r') is "private" or "shared" or "slave") mount = Set("bind", "propagation", option);
            else if (option is "cached" or "delegated" or "consistent" or "")
                diagnostics.Warn(item, $"has the option '{option}', which has no effect");
            else diagnostics.Error(item, $"has the option '{option}', which is not supported: use ro, rw, nocopy or a propagation");
        }
        return [mount];
    }

    Entry[] Fail(Entry at, string message)
    {
        diagnostics.Error(at, message);
        return [];
    }
}
