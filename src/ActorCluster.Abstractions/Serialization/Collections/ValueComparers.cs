namespace ActorCluster.Serialization;

/// <summary>Preserves the second comparer of immutable dictionaries. Like that of the keys, it needs no note if the initializer has it.</summary>
sealed class ValueComparers(DictionaryFamily family)
{
    ComparerNames Names => field ??= new(family.ValueType, sorts: false);

    public void Write(GraphWriter writer, object dictionary, object? initial)
    {
        if (writer.Findings.IsOutputOnly || ComparerNames.AreSame(Of(dictionary), Of(initial))) return;
        writer.Note(Metadata.ValueComparerNote, Names.NameOf(Of(dictionary)));
    }

    public object Restore(GraphReader reader, object dictionary, object? initial)
    {
        var comparer = reader.Note(Metadata.ValueComparerNote) is { } name ? Names.Resolve(name) : Of(initial);
        return comparer is null ? dictionary : family.WithValueComparer(dictionary, comparer);
    }

    object? Of(object? dictionary) => family.ValueComparerOf(dictionary) is { } comparer ? Names.Normalize(comparer) : null;
}
