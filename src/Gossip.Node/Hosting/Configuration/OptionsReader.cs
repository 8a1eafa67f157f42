using System.Globalization;
using System.Reflection;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Microsoft.Extensions.Configuration;

namespace Gossip.Node.Configuration;

/// <summary>
/// Options from a configuration section. Stricter than the framework's binder: what is no option is a fault, not silence. And it needs no
/// code that is made at run time, which an app compiled ahead of time does not have.
/// </summary>
static class OptionsReader
{
    /// <summary>Sets one option, or says what is wrong with its text.</summary>
    delegate string? Reader(GossipOptions options, IConfigurationSection section);

    static readonly SortedDictionary<string, Reader> readers = new(StringComparer.OrdinalIgnoreCase)
    {
        [nameof(GossipOptions.Name)] = Text((options, text) => options.Name = text),
        [nameof(GossipOptions.Cluster)] = Text((options, text) => options.Cluster = text),
        [nameof(GossipOptions.Keyring)] = (options, section) =>
            Keyring.TryParse(section.Value, out var keyring, out var error) ? Set(() => options.Keyring = keyring) : error,
        [nameof(GossipOptions.BindAddress)] = Text((options, text) => options.BindAddress = text),
        [nameof(GossipOptions.Port)] = Whole((options, number) => options.Port = (int)Math.Clamp(number, int.MinValue, int.MaxValue)),
        [nameof(GossipOptions.HttpPort)] =
            Whole((options, number) => options.HttpPort = (int)Math.Clamp(number, int.MinValue, int.MaxValue)),
        [nameof(GossipOptions.IsolateInTests)] = Switch((options, isOn) => options.IsolateInTests = isOn),
        [nameof(GossipOptions.Advertise)] = Text((options, text) => options.Advertise = text),
        [nameof(GossipOptions.Seeds)] = List((options, text) => Set(() => options.Seeds.Add(text))),
        [nameof(GossipOptions.Discover)] = Switch((options, isOn) => options.Discover = isOn),
        [nameof(GossipOptions.ExpectedHosts)] =
            Whole((options, number) => options.ExpectedHosts = (int)Math.Clamp(number, int.MinValue, int.MaxValue)),
        [nameof(GossipOptions.Guest)] = Switch((options, isOn) => options.Guest = isOn),
        [nameof(GossipOptions.RecoverVoters)] = Text((options, text) => options.RecoverVoters = text),
        [nameof(GossipOptions.AcceptLoss)] = Switch((options, isOn) => options.AcceptLoss = isOn),
        [nameof(GossipOptions.AcceptStateLoss)] = Text((options, text) => options.AcceptStateLoss = text),
        [nameof(GossipOptions.PodRange)] = Text((options, text) => options.PodRange = text),
        [nameof(GossipOptions.ServiceRange)] = Text((options, text) => options.ServiceRange = text),
        [nameof(GossipOptions.DataFolder)] = Text((options, text) => options.DataFolder = text),
        [nameof(GossipOptions.TemporaryData)] = Switch((options, isOn) => options.TemporaryData = isOn),
        [nameof(GossipOptions.Labels)] = (options, section) => EachOf(section, (key, text) => Set(() => options.Labels[key] = text)),
        [nameof(GossipOptions.Taints)] = List((options, text) =>
            TaintReader.TryParse(text, out var taint) ? Set(() => options.Taints.Add(taint))
                : $"'{text}' is not key=value:NoSchedule, :PreferNoSchedule or :NoExecute"),
        [nameof(GossipOptions.Resources)] = ReadResources,
        [nameof(GossipOptions.Scheduling)] = ReadScheduling,
        [nameof(GossipOptions.Timings)] = ReadTimings,
        [nameof(GossipOptions.ApiUrl)] = Text((options, text) => options.ApiUrl = text),
        [nameof(GossipOptions.RunProcesses)] = Switch((options, isOn) => options.RunProcesses = isOn),
        [nameof(GossipOptions.Docker)] = Url((options, engine) => options.Docker = engine),
        [nameof(GossipOptions.Podman)] = Url((options, engine) => options.Podman = engine),
        [nameof(GossipOptions.HiddenFromPods)] = List((options, path) => Set(() => options.HiddenFromPods.Add(path))),
        [nameof(GossipOptions.LeaveOnStop)] = Switch((options, leaves) => options.LeaveOnStop = leaves),
        [nameof(GossipOptions.MaxConcurrentJobs)] =
            Whole((options, number) => options.MaxConcurrentJobs = (int)Math.Clamp(number, int.MinValue, int.MaxValue)),
        [nameof(GossipOptions.LeaveWithin)] = (options, section) =>
            TryReadTime(section.Value, out var time) ? Set(() => options.LeaveWithin = time) : NoTime(section.Value),
        [nameof(GossipOptions.CompactAt)] = Whole((options, number) => options.CompactAt = number),
        [nameof(GossipOptions.CountCrashes)] = Switch((options, isOn) => options.CountCrashes = isOn),
        [nameof(GossipOptions.Deployment)] = Whole((options, number) => options.Deployment = number),
    };

    /// <summary>The options whose values are objects, which no text can describe.</summary>
    static readonly HashSet<string> codeOnly = new(StringComparer.OrdinalIgnoreCase)
    {
        nameof(GossipOptions.SeedSource), nameof(GossipOptions.Runtimes), nameof(GossipOptions.Network),
    };

    /// <summary>What is wrong goes to the options' faults, which stop the start.</summary>
    public static void Read(IConfiguration configuration, GossipOptions options)
    {
        var path = configuration is IConfigurationSection { Path.Length: > 0 } section ? section.Path + ":" : "";
        // WebApplicationFactory's UseSetting gives each parent of a key an empty value, which would hide Seeds:0 or Timings:Profile.
        var hasEmptyParents = configuration is IConfigurationSection { Value: "" };
        foreach (var child in configuration.GetChildren())
        {
            if (hasEmptyParents && child.Value == "" && child.GetChildren().Any()) child.Value = null;
            var fault = readers.TryGetValue(child.Key, out var read) ? read(options, child)
                : codeOnly.Contains(child.Key) ? "this option can be set only in code"
                : $"unknown option; the options are {string.Join(", ", readers.Keys)}";
            if (fault is not null) options.ConfigurationFaults.Add($"{path}{child.Key}: {fault}");
        }
    }

    static string? Set(Action set)
    {
        set();
        return null;
    }

    static Reader Text(Action<GossipOptions, string> set) =>
        (options, section) => section.Value is { } text ? Set(() => set(options, text)) : "needs a string value";

    static Reader Switch(Action<GossipOptions, bool> set) => (options, section) =>
        bool.TryParse(section.Value, out var isOn) ? Set(() => set(options, isOn)) : $"'{section.Value}' is neither true nor false";

    static Reader Whole(Action<GossipOptions, long> set) =>
        (options, section) =>
            long.TryParse(section.Value, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
                ? Set(() => set(options, number)) : $"'{section.Value}' is not a whole number";

    static Reader Url(Action<GossipOptions, Uri> set) => (options, section) =>
        Uri.TryCreate(section.Value, UriKind.Absolute, out var url) ? Set(() => set(options, url))
            : $"'{section.Value}' is not a URL such as unix:///var/run/docker.sock";

    /// <summary>A list, or one text with commas: what an environment variable can say.</summary>
    static Reader List(Func<GossipOptions, string, string?> add) => (options, section) =>
        section.Value is { } text
            ? text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries).Select(item => add(options, item))
            .FirstOrDefault(fault => fault is not null)
            : EachOf(section, (_, item) => add(options, item));

    static string? EachOf(IConfigurationSection section, Func<string, string, string?> take)
    {
        foreach (var child in section.GetChildren())
            if ((child.Value is { } text ? take(child.Key, text) : "needs a string value") is { } fault) return $"{child.Key}: {fault}";
        return null;
    }

    static string? ReadResources(GossipOptions options, IConfigurationSection section)
    {
        var text = section.Value ?? string.Join(',', section.GetChildren().Select(child => $"{child.Key}={child.Value}"));
        return ResourceText.TryRead(text, options.Resources, out var resources, out var problem) ? Set(() => options.Resources = resources)
            : problem;
    }

    /// <summary><c>Weights:spread</c> = 5, <c>HostRuleWithin</c>.</summary>
    static string? ReadScheduling(GossipOptions options, IConfigurationSection section)
    {
        foreach (var child in section.GetChildren())
        {
            var fault = child.Key.ToUpperInvariant() switch
            {
                "HOSTRULEWITHIN" =>
                    TryReadTime(child.Value, out var time) ? Set(() => options.Scheduling.HostRuleWithin = time) : NoTime(child.Value),
                "WEIGHTS" =>
                    EachOf(child, (score, text) => int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var weight)
                    ? Set(() => options.Scheduling.Weight(score, weight)) : $"'{text}' is not a whole number"),
                _ => "unknown option; the options are HostRuleWithin, Weights",
            };
            if (fault is not null) return $"{child.Key}: {fault}";
        }
        return null;
    }

    /// <summary>A profile by name, or with <c>Profile</c> and single timings beside it.</summary>
    static string? ReadTimings(GossipOptions options, IConfigurationSection section)
    {
        if (section.Value is { } only) return ReadProfile(options, only);
        if (section["Profile"] is { } profile && ReadProfile(options, profile) is { } unknown) return unknown;
        var timings = options.Timings with { };
        foreach (var child in section.GetChildren())
        {
            if (child.Key.Equals("Profile", StringComparison.OrdinalIgnoreCase)) continue;
            var property = typeof(NodeTimings)
                .GetProperty(child.Key, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase);
            if (property is not { CanWrite: true }) return $"{child.Key}: unknown timing";
            object? value = property.PropertyType == typeof(TimeSpan) ? TryReadTime(child.Value, out var time) ? time : null
                : property.PropertyType == typeof(int)
                ? int.TryParse(child.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var whole) ? whole : null
                : double.TryParse(child.Value, NumberStyles.Float, CultureInfo.InvariantCulture, out var number) ? number : null;
            if (value is null && property.PropertyType == typeof(TimeSpan)) return $"{child.Key}: {NoTime(child.Value)}";
            if (value is null) return $"{child.Key}: '{child.Value}' is not a number";
            property.SetValue(timings, value);
        }
        options.Timings = timings;
        return null;
    }

    static string? ReadProfile(GossipOptions options, string name) =>
        OptionConverters.Profile(name) is { } profile ? Set(() => options.Timings = profile) : OptionConverters.NoProfile(name);

    /// <summary>Kubernetes' form, 5s, or the framework's, 00:00:05; a bare number, which would be days there, is neither.</summary>
    static bool TryReadTime(string? text, out TimeSpan time) =>
        Duration.TryRead(text ?? "", out time) || (text?.Contains(':', StringComparison.Ordinal) ?? false)
            && TimeSpan.TryParse(text, CultureInfo.InvariantCulture, out time);

    static string NoTime(string? text) => $"'{text}' is not a duration such as 00:00:05 or 5s";
}
