using System.Globalization;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>Unicode's scripts, such as Greek or Han. .NET has no tables of them.</summary>
static class Scripts
{
    /// <summary>For each name, the ascending code points at which the script starts and stops, in turn.</summary>
    static readonly Lazy<Dictionary<string, int[]>> Bounds = new(Load);

    /// <summary>Null for an unknown name.</summary>
    public static Func<int, bool>? Find(string name)
    {
        if (!Bounds.Value.TryGetValue(name, out var bounds)) return null;
        return letter =>
        {
            var at = Array.BinarySearch(bounds, letter);
            var passed = at >= 0 ? at + 1 : ~at;
            return passed % 2 == 1;
        };
    }

    static Dictionary<string, int[]> Load()
    {
        using var reader = new StreamReader(typeof(Scripts).Assembly.GetManifestResourceStream("Scripts.txt")!);
        var bounds = new Dictionary<string, int[]>();
        while (reader.ReadLine() is { } line)
        {
            if (line.StartsWith('#')) continue;
            var words = line.Split(' ');
            bounds[words[0]] = Array.ConvertAll(words[1..], word => int.Parse(word, NumberStyles.HexNumber, CultureInfo.InvariantCulture));
        }
        return bounds;
    }
}
