using System.Text;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Cel.Syntax;

namespace Gossip.Kubernetes.Tests.Cel;

/// <summary>A message or a scalar in protobuf's text format, as far as CEL's test files use it.</summary>
sealed partial record TextProto(List<(string Name, TextProto Value)> Fields, byte[] Bytes)
{
    public string Text => Encoding.UTF8.GetString(Bytes);

    public TextProto? this[string name] => All(name).FirstOrDefault();

    public IEnumerable<TextProto> All(string name) => Fields.Where(field => field.Name == name).Select(field => field.Value);

    public static TextProto Parse(string text) =>
        Message(new(Token().Matches(text).Select(match => match.Value).Where(token => token[0] is not ('#' or ':'))));

    static TextProto Message(Queue<string> tokens)
    {
        var fields = new List<(string, TextProto)>();
        while (tokens.TryDequeue(out var name) && name != "}") fields.Add((name, Value(tokens)));
        return new(fields, []);
    }

    static TextProto Value(Queue<string> tokens)
    {
        if (tokens.Peek()[0] is not ('"' or '\''))
            return tokens.Dequeue() is not "{" and var word ? new([], Encoding.UTF8.GetBytes(word)) : Message(tokens);
        var bytes = new List<byte>();
        while (tokens.TryPeek(out var next) && next[0] is '"' or '\'')
        {
            // Its escapes are those of CEL's bytes, and those of CEL's strings for code points.
            var at = 0;
            var hasCodePoints = CodePoint().IsMatch(next);
            var value = StringLiteral.Read(tokens.Dequeue(), ref at, isRaw: false, isBytes: !hasCodePoints);
            bytes.AddRange(value as byte[] ?? Encoding.UTF8.GetBytes((string)value));
        }
        return new([], [.. bytes]);
    }

    [GeneratedRegex("""#.*|"(\\.|[^"\\])*"|'(\\.|[^'\\])*'|\[[\w./]+\]|[\w.+-]+|[{}:]""")]
    private static partial Regex Token();

    [GeneratedRegex(@"(?<!\\)(\\\\)*\\[uU]")]
    private static partial Regex CodePoint();
}
