using ActorCluster.Generator.Misuse.Tracing;
using Microsoft.CodeAnalysis;

namespace ActorCluster.Generator.Misuse.OldCopies;

/// <summary>A read of an old copy, at the innermost expression of the grain's class that causes it.</summary>
/// <param name="Site">The expression.</param>
/// <param name="Holder">What has kept the copy.</param>
/// <param name="Place">The member that is read, as a path in the stored data. It is null for a comparison by reference, which always fails.</param>
/// <param name="Timer">The delegate that has captured the copy, or null if a field holds it.</param>
sealed record StaleRead(SyntaxNode Site, Holder Holder, string? Place, SyntaxNode? Timer);

/// <summary>
/// Finds the reads of old copies whose results differ from those of plain C#, because another turn changes the same member in the stored data. Code
/// that changes a member and also updates the field is assumed to keep that field current.
/// </summary>
sealed class StaleReads
{
    readonly List<StaleRead> _reads = [];
    readonly List<(HashSet<string> Places, HashSet<string> UpdatedFields)> _runs = [];

    public bool HasReads => _reads.Count > 0;

    public void BeginRun() => _runs.Add(([], []));

    /// <summary>Forgets the changes of a run that was not traced to its end, and so may have updated any field.</summary>
    public void DiscardRun() => _runs[_runs.Count - 1].Places.Clear();

    public void NoteRead(StaleRead read) => _reads.Add(read);

    public void NoteChange(TracedValue changed, string member)
    {
        if (changed.Holder is { IsField: true } field) NoteUpdate(field.Name);
        var current = changed.Objects.Where(traced => traced is { IsOldCopy: false, Place: not null });
        _runs[_runs.Count - 1].Places.UnionWith(current.Select(traced => traced.PlaceOf(member)!));
    }

    public void NoteUpdate(string field) => _runs[_runs.Count - 1].UpdatedFields.Add(field);

    /// <summary>Returns the first such read for each holder.</summary>
    public IEnumerable<StaleRead> Find() =>
        _reads.Where(IsStale).GroupBy(read => (read.Holder, read.Timer)).Select(ofHolder => ofHolder.First());

    bool IsStale(StaleRead read) =>
        read.Place is null || _runs.Exists(run => run.Places.Contains(read.Place) && !run.UpdatedFields.Contains(read.Holder.Name));
}
