namespace Gossip.Formats.Score;

static class ScoreConverter
{
    public static IReadOnlyList<Application> Convert(IReadOnlyList<YamlDocument> documents, ConvertContext context)
    {
        foreach (var path in documents.Select(document => document.File.Path)) context.Diagnostics.Error(path, default, "", "has a format that is not supported");
        return [];
    }
}
