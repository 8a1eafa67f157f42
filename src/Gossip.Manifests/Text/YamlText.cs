using System.Text.Json;
using System.Text.Json.Nodes;
using YamlDotNet.Core;
using YamlDotNet.Core.Events;

namespace Gossip.Kubernetes.Manifests;

/// <summary>Writes a JSON tree as a YAML document in block style.</summary>
static class YamlText
{
    public static string Of(JsonNode document)
    {
        using var text = new StringWriter();
        var yaml = new Emitter(text);
        yaml.Emit(new StreamStart());
        yaml.Emit(new DocumentStart());
        Write(yaml, document);
        yaml.Emit(new DocumentEnd(isImplicit: true));
        yaml.Emit(new StreamEnd());
        return text.ToString();
    }

    static void Write(Emitter yaml, JsonNode? node)
    {
        switch (node)
        {
            case JsonObject fields:
                yaml.Emit(new MappingStart());
                foreach (var (key, value) in fields)
                {
                    yaml.Emit(Text(key));
                    Write(yaml, value);
                }
                yaml.Emit(new MappingEnd());
                break;
            case JsonArray items:
                yaml.Emit(new SequenceStart(default, default, isImplicit: true, SequenceStyle.Block));
                foreach (var item in items) Write(yaml, item);
                yaml.Emit(new SequenceEnd());
                break;
            default:
                yaml.Emit(node?.GetValueKind() == JsonValueKind.String ? Text(node.AsText()) : new Scalar(node?.ToJsonString() ?? "null"));
                break;
        }
    }

    /// <summary>Quoted if it would be read as a number, a boolean or null. The emitter quotes what YAML's syntax needs quoted.</summary>
    static Scalar Text(string text)
    {
        var isPlain = YamlScalar.Resolve(text, out _)?.GetValueKind() == JsonValueKind.String && text != "<<";
        // The emitter's block style loses leading whitespace and unusual line breaks.
        var needsEscapes = text is ['\n' or ' ', ..]
            || text.Any(c => char.IsControl(c) && c != '\n' || c is '\u2028' or '\u2029' or '\uFEFF');
        var style = !isPlain || needsEscapes ? ScalarStyle.DoubleQuoted
            : text.Contains('\n', StringComparison.Ordinal) ? ScalarStyle.Literal : ScalarStyle.Any;
        return new Scalar(default, default, text, style, true, true);
    }
}
