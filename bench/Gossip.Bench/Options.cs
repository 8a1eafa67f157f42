using System.CommandLine;

namespace Gossip.Bench;

/// <summary>What several verbs take.</summary>
static class Options
{
    public static Option<bool> Json() => new("--json") { Description = "For machines" };

    public static Option<string?> Plot() => new("--plot") { Description = "Where to write a plot, as SVG" };

    public static Option<int> Between(string name, string description, int usual, int min, int max)
    {
        var option = new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual };
        option.Validators.Add(given =>
        {
            if (given.Tokens is [var token] && int.TryParse(token.Value, out var value) && (value < min || value > max))
                given.AddError($"{name} must be between {min} and {max}.");
        });
        return option;
    }
}
