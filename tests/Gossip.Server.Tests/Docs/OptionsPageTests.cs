using System.Text.Json;
using System.Text.RegularExpressions;
using Gossip.Node.Configuration;
using Microsoft.Extensions.Configuration;

namespace Gossip.Docs.Tests;

/// <summary>The options' page, <see cref="GossipOptions"/> and the reader of configuration name the same options.</summary>
public sealed partial class OptionsPageTests
{
    static readonly string[] Rows = File.ReadAllText(Path.Combine(Page.Root, "docs/reference/options.md"))
        .Split("\n## ")[0].Split('\n').Where(IsOptionRow).ToArray();

    [Fact]
    public void The_page_lists_every_option() =>
        Assert.Equal(typeof(GossipOptions).GetProperties().Select(option => option.Name).Order(), Rows.SelectMany(NamesIn).Order());

    [Fact]
    public void Configuration_sets_every_option_unless_the_page_says_to_set_it_in_code()
    {
        var configurable = Rows.Where(row => !IsCodeOnly(row)).SelectMany(NamesIn);

        Assert.All(configurable, name =>
        {
            var options = Read(Sample(name));
            Assert.Empty(options.ConfigurationFaults);
            Assert.NotEqual(ValueOf(new GossipOptions(), name), ValueOf(options, name));
        });
    }

    [Fact]
    public void An_option_for_code_says_so_when_it_is_in_configuration() => Assert.All(Rows.Where(IsCodeOnly).SelectMany(NamesIn), name =>
        Assert.Equal([$"{name}: this option can be set only in code"], Read((name, "x")).ConfigurationFaults));

    // The table also has methods, which it writes with their parameters.
    static bool IsOptionRow(string line) => line.StartsWith("| `", StringComparison.Ordinal) && !line.Split('|')[1].Contains('(');

    static bool IsCodeOnly(string row) => row.Contains("Set in code.", StringComparison.Ordinal);

    static IEnumerable<string> NamesIn(string row) => Name().Matches(row.Split('|')[1]).Select(name => name.Value);

    /// <summary>A setting that differs from the option's default.</summary>
    static (string Key, string Value) Sample(string name)
    {
        var option = typeof(GossipOptions).GetProperty(name)!;
        var type = Nullable.GetUnderlyingType(option.PropertyType) ?? option.PropertyType;
        return name switch
        {
            nameof(GossipOptions.Keyring) => (name, Keyring.Generate().Reveal()),
            nameof(GossipOptions.Labels) => ("Labels:disk", "ssd"),
            nameof(GossipOptions.Taints) => (name, "gpu:NoSchedule"),
            nameof(GossipOptions.Resources) => (name, "pods=7"),
            nameof(GossipOptions.Timings) => (name, "Local"),
            nameof(GossipOptions.Scheduling) => ("Scheduling:HostRuleWithin", "7s"),
            _ when type == typeof(bool) => (name, $"{option.GetValue(new GossipOptions()) is not true}"),
            _ when type == typeof(TimeSpan) => (name, "7s"),
            _ when type == typeof(Uri) => (name, "unix:///run/engine.sock"),
            _ => (name, "7"),
        };
    }

    static GossipOptions Read((string Key, string Value) setting)
    {
        var options = new GossipOptions();
        OptionsReader.Read(new ConfigurationBuilder().AddInMemoryCollection([new(setting.Key, setting.Value)]).Build(), options);
        return options;
    }

    static string ValueOf(GossipOptions options, string name) =>
        JsonSerializer.Serialize(typeof(GossipOptions).GetProperty(name)!.GetValue(options));

    [GeneratedRegex(@"\w+")]
    private static partial Regex Name();
}
