namespace ActorCluster.Sql.Schema;

/// <summary>A kind that the archive has or had, with the objects that the database has for it.</summary>
/// <param name="kind">The kind, as the database stores it.</param>
/// <param name="name">The name of its view, from which those of its tables derive.</param>
sealed class MirroredKind(string kind, string name)
{
    public const string GrainsSuffix = "_grains";
    public const string EntriesSuffix = "_entries";

    const int MaxNotes = 20;

    public string Kind => kind;

    public string Name => name;

    public string Grains => name + GrainsSuffix;

    public string Entries => name + EntriesSuffix;

    public View States { get; } = new(name, collection: null);

    /// <summary>Gets the views of the kind's collections, by the name of the collection.</summary>
    public Dictionary<string, View> Collections { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets the views that the database has, or gets at the end of the point.</summary>
    public IEnumerable<View> Views => HasGrains ? Collections.Values.Prepend(States) : Collections.Values;

    public bool HasGrains { get; set; }

    public bool HasEntries { get; set; }

    /// <summary>Gets or sets whether the view has been given the columns of a workflow.</summary>
    public bool HasWorkflowColumns { get; set; }

    /// <summary>Gets or sets whether a state can have another version than the schema, which the views follow.</summary>
    public bool MayHaveOtherVersions { get; set; }

    /// <summary>Gets what is left out of the kind, and why.</summary>
    public SortedSet<string> Notes { get; } = new(StringComparer.Ordinal);

    /// <summary>Gets or sets what the catalog's row has, or null if the kind has none yet.</summary>
    public (bool HasGrains, bool HasEntries, string Notes)? Stored { get; set; }

    public string TableOf(View view) => view.Collection is null ? Grains : Entries;

    /// <summary>Adds a note. A kind can have any number of collections, so their number is limited.</summary>
    public void Note(string text) => Notes.Add(Notes.Count < MaxNotes || Notes.Contains(text) ? text : "further notes are omitted");
}
