using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gossip.Runtimes.Devices;

/// <summary>Reads a CDI specification, in YAML or JSON. Every scalar becomes a string.</summary>
static class CdiFile
{
    const int MaxDepth = 16;

    /// <exception cref="YamlException">It is malformed.</exception>
    public static JsonNode? Read(string path)
    {
        using var text = File.OpenText(path);
        var parser = new Parser(text);
        parser.Consume<StreamStart>();
        return parser.TryConsume<DocumentStart>(out _) ? Read(parser, 0) : null;
    }

    static JsonNode? Read(Parser parser, int depth)
    {
        if (depth > MaxDepth) throw new YamlException("it is nested too deeply");
        if (parser.TryConsume<Scalar>(out var scalar))
            return scalar is { Style: ScalarStyle.Plain, Value: "" or "null" or "~" } ? null : (JsonNode)scalar.Value;
        if (parser.TryConsume<SequenceStart>(out _))
        {
            var items = new JsonArray();
            while (!parser.TryConsume<SequenceEnd>(out _)) items.Add(Read(parser, depth + 1));
            return items;
        }
        parser.Consume<MappingStart>();
        var fields = new JsonObject();
        while (!parser.TryConsume<MappingEnd>(out _)) fields[parser.Consume<Scalar>().Value] = Read(parser, depth + 1);
        return fields;
    }
}
