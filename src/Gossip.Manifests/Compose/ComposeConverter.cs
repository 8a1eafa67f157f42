namespace Gossip.Formats.Compose;

static class ComposeConverter
{
    public static IReadOnlyList<Application> Convert(IReadOnlyList<SourceFile> files, ConvertContext context)
    {
        foreach (var path in files.Select(file => file.Path)) context.Diagnostics.Error(path, default, "", "has a format that is not supported");
        return [];
    }
}
