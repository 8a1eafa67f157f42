using System.Text;

namespace Gossip.Formats.Score;

/// <summary>Literal text, or what stands between <c>${</c> and <c>}</c>.</summary>
readonly record struct TextPart(string Text, bool IsPlaceholder)
{
    /// <summary>The names between a placeholder's dots. <c>\.</c> is a dot within a name.</summary>
    public string[] Steps => [.. Text.Replace("\\.", "\0", StringComparison.Ordinal).Split('.').Select(step => step.Replace('\0', '.'))];

    public override string ToString() => IsPlaceholder ? $"${{{(Text.Length > 100 ? $"{Text[..100]}…" : Text)}}}" : Text;
}

/// <summary>Score's template language, which components share: <c>${a.b}</c> is a value, and <c>$$</c> is a dollar sign.</summary>
static class Placeholders
{
    /// <summary>Any other dollar sign is literal, as is a <c>${</c> that is never closed.</summary>
    public static List<TextPart> Parse(string text)
    {
        var (parts, literal, lastBrace) = (new List<TextPart>(), new StringBuilder(), text.LastIndexOf('}'));
        for (var i = 0; i < text.Length; i++)
        {
            if (i < lastBrace && text.AsSpan(i) is ['$', '{', ..])
            {
                EndLiteral();
                var end = text.IndexOf('}', i);
                parts.Add(new(text[(i + 2)..end], IsPlaceholder: true));
                i = end;
                continue;
            }
            literal.Append(text[i]);
            if (text.AsSpan(i) is ['$', '$', ..]) i++;
        }
        EndLiteral();
        return parts;

        void EndLiteral()
        {
            if (literal.Length > 0) parts.Add(new(literal.ToString(), IsPlaceholder: false));
            literal.Clear();
        }
    }

    /// <summary>The placeholders in a field and below it.</summary>
    public static IEnumerable<(Field At, TextPart Placeholder)> In(Field field) =>
        from each in field.Descendants from part in Parse(each.Text) where part.IsPlaceholder select (each, part);
}
