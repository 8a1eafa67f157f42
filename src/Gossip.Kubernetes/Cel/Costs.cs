using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel;

/// <summary>What a call costs besides its one step. It is no more than in Kubernetes, so a rule that passes there passes here.</summary>
static class Costs
{
    /// <summary>As in Kubernetes, so an expression can make two checks.</summary>
    const int AuthorizerCheck = 350_000;

    /// <summary>Gives the cost for the values of a call's arguments; null if there is none.</summary>
    public static Func<object[], long>? Of(string function) => function switch
    {
        "_+_" => values => (LengthOf(values[0]) + LengthOf(values[1])) / 10,
        "lowerAscii" or "upperAscii" or "split" or "replace" or "strings.quote" or "url" => values => LengthOf(values[0]) / 10,
        "matches" or "find" or "findAll" => values => LengthOf(values[0]) / 25,
        "contains" => values => LengthOf(values[0]) * LengthOf(values[1]) / 1_600,
        "sets.contains" or "sets.intersects" or "sets.equivalent" =>
            values => (long)((CelList)values[0]).Count * ((CelList)values[1]).Count / 20,
        "check" => _ => AuthorizerCheck - 1,
        _ => null,
    };

    /// <summary>Of a string or of bytes, and zero for any other value.</summary>
    public static long LengthOf(object value) => value switch { string text => text.Length, byte[] bytes => bytes.Length, _ => 0 };
}
