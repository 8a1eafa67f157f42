using System.Globalization;

namespace Gossip.EndToEnd;

/// <summary>How often a test repeats its fault: a few times in every run, many times when somebody wants figures.</summary>
static class Rounds
{
    public static int Of(string variable, int usually) =>
        Environment.GetEnvironmentVariable(variable) is { } said ? int.Parse(said, CultureInfo.InvariantCulture) : usually;
}
