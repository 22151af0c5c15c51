using System.Text;
using System.Text.Json;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Serialization;
using ActorCluster.Sql.Values;

namespace ActorCluster.Sql.Schema;

/// <summary>
/// Derives the columns of a view from its schema, or else from the values of its rows. Columns are only ever appended, because users' views depend
/// on them. A member whose type changes therefore gets another column.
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
    const ColumnType Additional = ColumnType.Exact | ColumnType.Verbatim | ColumnType.Interval | ColumnType.Name | ColumnType.Identity;

    readonly OrderedDictionary<ValueSource, ColumnType> _seen = [];
    readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _members =
        new HashSet<string>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();
    bool _hasNewSchema;

    public string Name => name;

    public string? Collection => collection;

    public string JsonColumn { get; } = collection is null ? ValueSource.State : ValueSource.Value;

    /// <summary>Gets the schema that the view follows, or null.</summary>
    public ViewSchema? Schema { get; private set; }

    /// <summary>Gets the properties that hold private fields, in the order in which they were found.</summary>
    public List<NotedField> NotedFields { get; } = [];

    /// <summary>Gets or sets what mirror_views has: the hash of the view's query in the database, and the number of noted fields.</summary>
    public (string QueryHash, int NotedFields) Stored { get; set; } = ("", 0);

    /// <summary>Gets the columns of the table that precede <see cref="Columns"/>.</summary>
    public string[] FixedColumns { get; } = collection is null ? ["identity", "changed_at", "state_version"] : ["identity"];

    public List<ViewColumn> Columns { get; } = [];

    public IEnumerable<string> ColumnNames => FixedColumns.Concat(Columns.Select(column => column.Name));

    /// <summary>Gets or sets whether the mirror has ever created the view, so that it owns the name.</summary>
    public bool WasCreated { get; set; }

    /// <summary>Gets whether a member has no column because of a limit.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Gets the columns of each source that has several types, so that a query of one column misses some values.</summary>
    public IEnumerable<IGrouping<ValueSource, ViewColumn>> Mixed => Columns.GroupBy(column => column.Source)
        .Where(columns => columns.DistinctBy(column => column.Type).Count(column => !Additional.HasFlag(column.Type)) > 1);

    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public static void Validate(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        while (reader.Read()) reader.Skip();
    }

    /// <summary>Makes the view follow a schema from the next <see cref="Extend"/> on.</summary>
    public void Declare(KindSchema schema)
    {
        (Schema, _hasNewSchema) = (new ViewSchema(schema, this), true);
        Span<char> buffer = stackalloc char[ValueTypes.LongestBytes];
        foreach (var member in Schema.Members.Where(member => member.InitialJson.Length > 0 && ValueTypes.Of(member.Type) == default))
        {
            var reader = new Utf8JsonReader(StorableText.OfJson(Encoding.UTF8.GetBytes(member.InitialJson)).Span);
            if (reader.Read() && reader.TokenType != JsonTokenType.Null) Note(Schema.SourceOf(member), ValueTypes.Of(ref reader, buffer));
        }
    }

    /// <summary>Notes the key of an entry, or its position if the key type is empty.</summary>
    public void ObserveKey(string keyType) => Note(KeyOf(keyType).Source, KeyOf(keyType).Types);

    /// <summary>Validates a state or an entry's value, and notes its type, or the types of its members if it is an object.</summary>
    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public void Observe(ReadOnlySpan<byte> json)
    {
        Span<char> names = stackalloc char[MaxMemberBytes];
        Span<char> values = stackalloc char[ValueTypes.LongestBytes];
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        reader.Read();
        var isObject = reader.TokenType == JsonTokenType.StartObject;
        var isOpen = Schema?.IsOpen != false;
        if (!isObject && isOpen && reader.TokenType != JsonTokenType.Null) Note(new ValueSource(JsonColumn), ValueTypes.Of(ref reader, values));
        while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var fits = reader.ValueSpan.Length <= MaxMemberBytes;
            var member = names[..(fits ? reader.CopyString(names) : 0)];
            reader.Read();

            // The name of a derived class precedes its members, which no schema has.
            isOpen |= member is Metadata.Type;
            if (!fits) IsIncomplete = true;
            else if (member.EndsWith(Metadata.NotesSuffix, StringComparison.Ordinal)) NoteField(member[..^Metadata.NotesSuffix.Length], reader);
            else if (reader.TokenType != JsonTokenType.Null && GuessedSourceOf(member, isOpen) is { } source)
                Note(source, ValueTypes.Of(ref reader, values));
            reader.Skip();
        }

        reader.Skip();
        reader.Read();
    }

    /// <summary>Appends the columns that the schema and the observed values need. Returns them, and those that show another member now.</summary>
    /// <param name="hasRichTypes">Whether the database has decimals and intervals.</param>
    public List<ViewColumn> Extend(bool hasRichTypes)
    {
        var known = Columns.ToList();
        if (_hasNewSchema)
        {
            var declared = Schema!.KeyType is { } keyType ? Schema.Columns.Prepend(KeyOf(keyType)) : Schema.Columns;
            foreach (var (source, types) in declared) Require(source, types, hasRichTypes);
        }

        foreach (var (source, seen) in _seen)
        {
            var needed = seen & ~ColumnType.NotFinite;

            // A member that has held other text is a string, even where it looks like something else.
            var isString = (needed.HasFlag(ColumnType.Text) || Has(source, ColumnType.Text)) && source.Column != ValueSource.Key;
            if (isString) needed &= ~Converted;
            else if (seen.HasFlag(ColumnType.NotFinite)) needed |= ColumnType.Number;
            Require(source, needed, hasRichTypes);
        }

        _seen.Clear();
        _hasNewSchema = false;
        return [.. Columns.Except(known)];
    }

    static (ValueSource Source, ColumnType Types) KeyOf(string keyType) =>
        keyType.Length == 0 ? (new(ValueSource.Position), ColumnType.Number) : (new(ValueSource.Key), ValueTypes.OfKey(keyType));

    /// <summary>
    /// "12" can be a BigInteger or a string, and "09:00:00" a TimeSpan or a TimeOnly. Under the plain name, either reading would give some queries
    /// wrong rows without an error, so a query must choose one.
    /// </summary>
    static string[] NamesOf(ValueSource source, ColumnType type)
    {
        var stem = SqlNames.Of(source.Name);
        var suffixed = $"{stem}_{type.ToString().ToLowerInvariant()}";
        return type switch
        {
            ColumnType.Integer when source.Column != ValueSource.Key => [$"{stem}_number"],
            ColumnType.Verbatim => [$"{stem}_text"],
            ColumnType.Seconds or ColumnType.Name or ColumnType.Identity => [suffixed],
            _ => [stem, suffixed],
        };
    }

    /// <summary>Returns null if a property needs no column, or if the schema decides its columns.</summary>
    ValueSource? GuessedSourceOf(ReadOnlySpan<char> text, bool isOpen)
    {
        if (Schema?.Find(text) is { } declared) return ValueTypes.Of(declared.Type) == default ? Schema.SourceOf(declared) : null;

        // The serializer adds these members for itself. The concrete type of a state is of interest to users too.
        if (!isOpen || text is Metadata.Shared or Metadata.Instance or "$id") return null;
        if (!_members.TryGetValue(text, out var member))
        {
            IsIncomplete |= _members.Set.Count >= MaxColumns;
            if (_members.Set.Count >= MaxColumns) return null;
            _members.Set.Add(member = text.ToString());
        }

        return new ValueSource(JsonColumn, member);
    }

    void NoteField(ReadOnlySpan<char> property, Utf8JsonReader notes)
    {
        if (NotedFields.Count >= MaxColumns || NotedField.FieldIn(notes) is not { Length: <= MaxMemberBytes } field) return;
        var noted = new NotedField(property.ToString(), field);
        if (!NotedFields.Contains(noted)) NotedFields.Add(noted);
    }

    void Note(ValueSource source, ColumnType type) => _seen[source] = _seen.GetValueOrDefault(source) | type;

    bool Has(ValueSource source, ColumnType type) => Columns.Exists(column => column.Source == source && column.Type == type);

    void Require(ValueSource source, ColumnType needed, bool hasRichTypes)
    {
        if (needed.HasFlag(ColumnType.Interval)) needed |= hasRichTypes ? ColumnType.Seconds : ColumnType.Seconds | ColumnType.Verbatim;
        needed &= hasRichTypes ? ~ColumnType.Exact : ~ColumnType.Interval;
        if (!source.Name.All(c => char.IsLetterOrDigit(c) || c == '_')) needed &= ~ColumnType.Exact;
        var member = Schema?.Find(source, NotedFields);
        foreach (var type in Enum.GetValues<ColumnType>().Where(type => needed.HasFlag(type)))
        {
            // A new database would give a declared member this name, so it takes the column from a predecessor.
            var names = NamesOf(source, type);
            var index = member is null ? -1 : Columns.FindIndex(column => column.Name == names[0] && column.Type == type
                && column.Source.Column == source.Column && ReferenceEquals(Schema!.Find(column.Source, NotedFields) ?? member, member));
            if (index >= 0) Columns[index] = Columns[index] with { Source = source };
            else if (!Has(source, type)) Add(source, type, names);
        }
    }

    void Add(ValueSource source, ColumnType type, string[] names)
    {
        IsIncomplete |= Columns.Count >= MaxColumns;
        if (Columns.Count >= MaxColumns) return;
        Columns.Add(new ViewColumn(SqlNames.Unique(names, $"{source.Name}/{type}", SqlNames.MaxBytes, IsTaken), source, type));
    }

    bool IsTaken(string candidate) => FixedColumns.Contains(candidate, StringComparer.Ordinal) || Columns.Exists(column => column.Name == candidate);
}
