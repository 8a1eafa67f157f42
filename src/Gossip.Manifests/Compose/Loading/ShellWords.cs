using System.Text;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Splits a command that is written as one text. As in Compose, quotes and backslashes count, and no shell runs it.</summary>
static class ShellWords
{
    const string UseShell = "no shell runs the command, so write sh -c '...' or quote it";

    public static List<string> Split(Entry command, Diagnostics diagnostics, ExpansionBudget budget)
    {
        var (text, words, word) = (command.Text ?? "", new List<string>(), new StringBuilder());
        var (quote, inWord) = ('\0', false);
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (quote == '\0' && c is ';' or '&' or '|' or '<' or '>')
            {
                diagnostics.Warn(command, $"ends at '{c}', as in Compose: {UseShell}");
                if (c == '>' && word is [>= '0' and <= '9']) inWord = false; // the 2 of 2>file
                break;
            }
            if (quote == '\0' && c is ' ' or '\t' or '\r' or '\n')
            {
                if (inWord) words.Add(word.ToString());
                word.Clear();
                inWord = false;
                continue;
            }
            if (!inWord) budget.Spend(2 * ExpansionBudget.ValueBytes, command);
            inWord = true;
            if (c == '\\' && quote != '\'')
            {
                if (++i == text.Length) diagnostics.Error(command, "ends in a backslash: remove or double it");
                else word.Append(text[i] switch { 'n' => '\n', 't' => '\t', var other => other });
            }
            else if (c is '"' or '\'' && (quote == '\0' || quote == c)) quote = quote == c ? '\0' : c;
            else word.Append(c);
        }
        if (quote != '\0') diagnostics.Error(command, $"has no closing {quote}: add it");
        if (inWord) words.Add(word.ToString());
        return words;
    }
}
