using static System.FormattableString;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Describes one rewind for the audit log. The log truncates a long text, so the parts of any length come last.</summary>
static class RewindNote
{
    const int MaxNamed = 5, MaxTextLength = 40;

    /// <param name="id">Distinguishes two commands that are otherwise equal.</param>
    /// <param name="request">The selection.</param>
    /// <param name="first">The first grains that are written.</param>
    /// <param name="selected">The number of selected grains.</param>
    public static string Of(uint id, RewindRequest request, IEnumerable<string> first, long selected)
    {
        string[] parts =
        [
            Invariant($"command {id:x8}"),
            request.OtherCluster is { } other ? $"from cluster {Shorten(other)}" : "",
            request.RestoresReminders ? "with reminders" : "",
            request.RestoresDeleted ? "with deleted grains" : "",
            request.ChangedBy.Count > 0 ? $"changed by {Shorten(string.Join(" or ", request.ChangedBy))}" : "",
            request.Prefix.Length > 0 ? $"prefix '{Shorten(request.Prefix)}'" : "",
            request.Filter.Length > 0 ? $"filter '{Shorten(request.Filter)}'" : "",
            Invariant($"{selected} selected"),
        ];
        var named = first.Take(MaxNamed).Select(identity => $"'{Shorten(identity)}'").ToList();
        var grains = string.Join(", ", named);
        return $"({string.Join(", ", parts.Where(part => part.Length > 0))}): {(named.Count < selected ? $"beginning with {grains}" : grains)}";
    }

    static string Shorten(string text) => text.Length <= MaxTextLength ? text : $"{string.Concat(text.EnumerateRunes().Take(MaxTextLength))}...";
}
