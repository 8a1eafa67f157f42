using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Kubernetes' format library: <c>format.dns1123Label().validate(name)</c> is a list of problems, or none.</summary>
static class NamedFormats
{
    /// <param name="Problem">Gives null for a valid text.</param>
    sealed record Format(string Name, Func<string, string?> Problem) : ICelValue
    {
        public CelType Type => CelType.Format;
    }

    public static void AddTo(Functions table)
    {
        Format[] names = [new("dns1123Label", Label), new("dns1123Subdomain", Subdomain), new("dns1035Label", LetterLabel)];
        Format[] formats =
        [
            .. names,
            .. names.Select(name => new Format($"{name.Name}Prefix", text => name.Problem(text is [_, .., '-'] ? $"{text[..^2]}a" : text))),
            new("qualifiedName", QualifiedName),
            new("labelValue", text => text.Length == 0 ? null : NamePart(text)),
            new("uri", text => Urls.IsValid(text) ? null : "invalid URI"),
            new("uuid", text => CustomKinds.StringFormats.Is("uuid", text) ? null : "does not match the UUID format"),
            new("byte", text => Base64.TryRead(text) is null ? "invalid base64" : null),
            new("date", text => CustomKinds.StringFormats.Is("date", text) ? null : "invalid date"),
            new("datetime", text => CelTimestamp.Parse(text) is null ? "invalid datetime" : null),
        ];
        foreach (var format in formats) table.Add($"format.{format.Name}() kubernetes.NamedFormat", _ => format);
        table.Add("format.named(string) optional:kubernetes.NamedFormat", a =>
            new CelOptional(Array.Find(formats, one => one.Name == a.Text(0))));
        table.Add("kubernetes.NamedFormat validate(string) optional:list:string", a =>
            a.Get<Format>(0).Problem(a.Text(1)) is { } problem ? new CelOptional(new CelList([problem])) : CelOptional.None);
    }

    public static string? QualifiedName(string text) =>
        text.Split('/', 2) is [var prefix, var name] ? Subdomain(prefix) ?? NamePart(name) : NamePart(text);

    static string? Label(string text) => TooLong(text, 63)
        ?? (IsLabel(text) ? null : "must have only lowercase letters, digits and '-', and start and end with a letter or digit");

    static string? LetterLabel(string text) => Label(text) ?? (char.IsAsciiLetter(text[0]) ? null : "must start with a letter");

    static string? Subdomain(string text) => TooLong(text, 253)
        ?? (text.Split('.').All(IsLabel) ? null : "must have only lowercase letters, digits, '-' and '.', and no '-' or '.' around a part");

    static string? NamePart(string text) => TooLong(text, 63)
        ?? (IsWord(text, "-_.") ? null : "must have only letters, digits, '-', '_' and '.', and start and end with a letter or digit");

    static string? TooLong(string text, int max) => text.Length > max ? $"must be no more than {max} characters" : null;

    static bool IsLabel(string text) => IsWord(text, "-") && !text.Any(char.IsAsciiLetterUpper);

    static bool IsWord(string text, string inner) =>
        text.Length > 0 && text.Trim([.. inner]) == text && text.All(c => char.IsAsciiLetterOrDigit(c) || inner.Contains(c));
}
