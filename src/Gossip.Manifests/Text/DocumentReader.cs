using System.Text;
using System.Text.Json.Nodes;
using System.Text.Unicode;

namespace Gossip.Kubernetes.Manifests;

/// <summary>
/// Reads YAML or JSON (one value or several) into documents: empty ones are skipped, lists of objects are taken apart.
/// Never throws for what it is given; what is wrong comes back as faults.
/// </summary>
static class DocumentReader
{
    /// <summary>The documents of a file in UTF-8, UTF-16 or UTF-32, at most 32 MiB.</summary>
    public static ManifestSet ReadFile(string source, ReadOnlySpan<byte> bytes, ExpansionBudget? budget = null)
    {
        try
        {
            // Input over the limit was cut off. Converted, it could fit, and be taken for the whole.
            return Read(source, bytes.Length > ManifestLimits.InputBytes ? bytes : TextEncodings.ToUtf8(bytes), budget);
        }
        catch (DecoderFallbackException)
        {
            var message = $"is not valid {TextEncodings.Detect(bytes).WebName.ToUpperInvariant()} text: save it as UTF-8";
            return ManifestSet.Empty with { Faults = [new ManifestFault(source, 1, default, "", "", FaultReason.Malformed, message)] };
        }
    }

    /// <summary>The documents of a text in UTF-8, at most 32 MiB.</summary>
    /// <param name="source">What faults call it.</param>
    /// <param name="utf8">YAML or JSON.</param>
    /// <param name="budget">For the aliases of files. Null for a request, which has lower limits.</param>
    public static ManifestSet Read(string source, ReadOnlySpan<byte> utf8, ExpansionBudget? budget = null)
    {
        if (utf8.StartsWith(Encoding.UTF8.Preamble)) utf8 = utf8[Encoding.UTF8.Preamble.Length..];
        var positions = new Dictionary<JsonNode, Position>();
        var documents = new Documents(source, positions);
        if (utf8.Length > ManifestLimits.InputBytes)
        {
            documents.Fault(
                default, FaultReason.TooLarge, $"is {utf8.Length} bytes, more than {ManifestLimits.InputBytes}: apply it in parts");
            return documents.ToSet();
        }
        var maxNodes = budget is null ? ManifestLimits.RequestNodes : ManifestLimits.FileNodes;
        budget ??= new ExpansionBudget(ExpansionBudget.RequestBytes);
        try
        {
            if (utf8.TrimStart(" \t\r\n"u8) is [(byte)'{', ..])
            {
                var json = new JsonTree(utf8, positions, documents.Twice, maxNodes);
                while (documents.HasRoom && json.TryRead(out var document, out var at)) documents.Add(document, at);
            }
            else if (!Utf8.IsValid(utf8)) documents.Fault(default, FaultReason.Malformed, "is not UTF-8 text");
            else
            {
                // As a string, the text would take twice the memory.
                using var text = new StreamReader(new MemoryStream(utf8.ToArray()));
                var yaml = new YamlTree(text, positions, documents.Twice, budget) { MaxNodes = maxNodes };
                while (documents.HasRoom && yaml.TryRead(out var document, out var at)) documents.Add(document, at);
            }
        }
        catch (BadText bad)
        {
            documents.Fault(bad.At, FaultReason.Malformed, bad.Message);
        }
        return documents.ToSet();
    }

    /// <summary>Collects the documents of one source.</summary>
    sealed class Documents(string source, Dictionary<JsonNode, Position> positions)
    {
        /// <summary>Each becomes a header of the answer.</summary>
        const int WarningsMost = 16;

        const int FaultsMost = 101;

        readonly List<Manifest> manifests = [];
        readonly List<ManifestFault> faults = [], warnings = [];
        int number = 1;

        public bool HasRoom
        {
            get
            {
                var exceeded = manifests.Count > ManifestLimits.Documents ? $"{ManifestLimits.Documents} objects"
                    : faults.Count >= FaultsMost ? $"{FaultsMost - 1} errors"
                    : null;
                if (exceeded is null) return true;
                Fault(default, FaultReason.TooLarge, $"has more than {exceeded}: apply it in parts");
                return false;
            }
        }

        public void Fault(Position at, FaultReason reason, string message) =>
            faults.Add(new ManifestFault(source, number, at, "", "", reason, message));

        public void Twice(Position at, string key)
        {
            if (warnings.Count < WarningsMost)
                warnings.Add(new ManifestFault(source, number, at, "", key, FaultReason.Duplicate, "appears twice: the last one is used"));
        }

        public void Add(JsonNode? document, Position at)
        {
            if (document is JsonObject root) AddObject(root);
            else if (document is not null) Fault(at, FaultReason.Malformed, "is not an object: a manifest starts with apiVersion and kind");
            number++;
        }

        /// <summary><c>kind: List</c> and the typed lists (<c>PodList</c>) that <c>kubectl get -o yaml</c> prints.</summary>
        void AddObject(JsonObject root)
        {
            if (!root["kind"].AsText().EndsWith("List", StringComparison.Ordinal) || root["items"] is not JsonArray items)
            {
                manifests.Add(new Manifest(source, number, root, positions));
                return;
            }
            var (inside, kind) = (items.ToArray(), Names.Shorten(root["kind"].AsText()));
            items.Clear();
            for (var i = 0; i < inside.Length && manifests.Count <= ManifestLimits.Documents && faults.Count < FaultsMost; i++)
            {
                if (inside[i] is JsonObject item) AddObject(item);
                else faults.Add(new ManifestFault(source, number, default, kind, $"items[{i}]", FaultReason.Invalid, "is not an object"));
            }
        }

        public ManifestSet ToSet() => new([.. manifests], [.. faults], [.. warnings]);
    }
}
