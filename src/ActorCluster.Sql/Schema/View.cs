using System.Text.Json;

namespace ActorCluster.Sql.Schema;

/// <summary>
/// Derives the columns of a view from the values of its rows. Columns are only ever appended, because users' views depend on them. A member whose
/// type changes therefore gets another column.
/// </summary>
/// <param name="name">The name of the view.</param>
/// <param name="collection">The collection whose entries it shows, or null if it shows the states of a kind.</param>
sealed class View(string name, string? collection)
{
    /// <summary>A state that is a dictionary can have any number of members.</summary>
    public const int MaxColumns = 250;

    const int MaxMemberBytes = 1024;
    const int MaxDepth = 512;
    const ColumnType Converted = ColumnType.Time | ColumnType.Date | ColumnType.Interval | ColumnType.Integer | ColumnType.Verbatim;

    /// <summary>These types show values that a column of another type has too.</summary>
    const ColumnType Additional = ColumnType.Exact | ColumnType.Verbatim | ColumnType.Interval;

    readonly string _jsonColumn = collection is null ? ValueSource.State : ValueSource.Value;
    readonly OrderedDictionary<ValueSource, ColumnType> _seen = [];
    readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _members =
        new HashSet<string>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    public string Name => name;

    public string? Collection => collection;

    /// <summary>Gets the columns of the table that precede <see cref="Columns"/>.</summary>
    public string[] FixedColumns { get; } = collection is null ? ["identity", "changed_at", "state_version"] : ["identity"];

    public List<ViewColumn> Columns { get; } = [];

    /// <summary>Gets or sets whether the mirror has ever created the view, so that it owns the name.</summary>
    public bool WasCreated { get; set; }

    /// <summary>Gets whether a member has no column because of a limit.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Gets the columns of each source that has several types, so that a query of one column misses some values.</summary>
    public IEnumerable<IGrouping<ValueSource, ViewColumn>> Mixed =>
        Columns.GroupBy(column => column.Source).Where(columns => columns.Count(column => !Additional.HasFlag(column.Type)) > 1);

    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public static void Validate(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        while (reader.Read()) reader.Skip();
    }

    /// <summary>Notes the key of an entry, or its position if the key type is empty.</summary>
    public void ObserveKey(string keyType)
    {
        if (keyType.Length == 0) Note(new ValueSource(ValueSource.Position), ColumnType.Number);
        else Note(new ValueSource(ValueSource.Key), ValueTypes.OfKey(keyType));
    }

    /// <summary>Validates a state or an entry's value, and notes its type, or the types of its members if it is an object.</summary>
    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public void Observe(ReadOnlySpan<byte> json)
    {
        Span<char> names = stackalloc char[MaxMemberBytes];
        Span<char> values = stackalloc char[ValueTypes.LongestBytes];
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        reader.Read();
        var isObject = reader.TokenType == JsonTokenType.StartObject;
        if (!isObject && reader.TokenType != JsonTokenType.Null) Note(new ValueSource(_jsonColumn), ValueTypes.Of(ref reader, values));
        while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var fits = reader.ValueSpan.Length <= MaxMemberBytes;
            var member = names[..(fits ? reader.CopyString(names) : 0)];
            reader.Read();
            if (!fits) IsIncomplete = true;
            else if (reader.TokenType != JsonTokenType.Null && !IsNote(member)) NoteMember(member, ValueTypes.Of(ref reader, values));
            reader.Skip();
        }

        reader.Skip();
        reader.Read();
    }

    /// <summary>Appends the columns that the observed values need, and returns them.</summary>
    /// <param name="hasRichTypes">Whether the database has decimals and intervals.</param>
    public List<ViewColumn> Extend(bool hasRichTypes)
    {
        var known = Columns.Count;
        foreach (var (source, seen) in _seen)
        {
            var present = Columns.Where(column => column.Source == source).Aggregate((ColumnType)0, (types, column) => types | column.Type);
            var needed = seen & ~ColumnType.NotFinite;

            // A member that has held other text is a string, even where it looks like something else.
            var isString = (present | needed).HasFlag(ColumnType.Text) && source.Column != ValueSource.Key;
            if (isString) needed &= ~Converted;
            else if (seen.HasFlag(ColumnType.NotFinite)) needed |= ColumnType.Number;
            if (needed.HasFlag(ColumnType.Interval)) needed |= hasRichTypes ? ColumnType.Seconds : ColumnType.Seconds | ColumnType.Verbatim;
            needed &= hasRichTypes ? ~ColumnType.Exact : ~ColumnType.Interval;
            if (!source.Name.All(c => char.IsLetterOrDigit(c) || c == '_')) needed &= ~ColumnType.Exact;
            foreach (var type in Enum.GetValues<ColumnType>().Where(type => (needed & ~present).HasFlag(type))) Add(source, type);
        }

        _seen.Clear();
        return Columns[known..];
    }

    /// <summary>The serializer adds these members for itself. The concrete type of a state is of interest to users too.</summary>
    static bool IsNote(ReadOnlySpan<char> name) => name is "~shared" or "~instance" or "$id" || name.EndsWith("~notes", StringComparison.Ordinal);

    void NoteMember(ReadOnlySpan<char> text, ColumnType type)
    {
        if (!_members.TryGetValue(text, out var member))
        {
            IsIncomplete |= _members.Set.Count >= MaxColumns;
            if (_members.Set.Count >= MaxColumns) return;
            _members.Set.Add(member = text.ToString());
        }

        Note(new ValueSource(_jsonColumn, member), type);
    }

    void Note(ValueSource source, ColumnType type) => _seen[source] = _seen.GetValueOrDefault(source) | type;

    void Add(ValueSource source, ColumnType type)
    {
        IsIncomplete |= Columns.Count >= MaxColumns;
        if (Columns.Count >= MaxColumns) return;
        var stem = SqlNames.Of(source.Name);

        // "12" can be a BigInteger or a string, and "09:00:00" a TimeSpan or a TimeOnly. Under the plain name, either reading would give some
        // queries wrong rows without an error, so a query must choose one.
        string[] candidates = type switch
        {
            ColumnType.Integer when source.Column != ValueSource.Key => [$"{stem}_number"],
            ColumnType.Seconds => [$"{stem}_seconds"],
            ColumnType.Verbatim => [$"{stem}_text"],
            _ => [stem, $"{stem}_{type.ToString().ToLowerInvariant()}"],
        };
        Columns.Add(new ViewColumn(SqlNames.Unique(candidates, $"{source.Name}/{type}", SqlNames.MaxBytes, IsTaken), source, type));
    }

    bool IsTaken(string candidate) => FixedColumns.Contains(candidate, StringComparer.Ordinal) || Columns.Exists(column => column.Name == candidate);
}
