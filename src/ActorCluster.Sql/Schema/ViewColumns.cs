using System.Text.Json;
using System.Text.RegularExpressions;

namespace ActorCluster.Sql.Schema;

/// <summary>The type of a view's column. The names are stored in the database.</summary>
[Flags]
enum ColumnType
{
    Number = 1,
    Text = 2,
    Time = 4,
    Boolean = 8,
    Json = 16,

    /// <summary>The digits of a number as text, in a database without decimals.</summary>
    Exact = 32,

    /// <summary>A string that stands for NaN or an infinity, which a column of numbers or of texts can show. No column has this type.</summary>
    NotFinite = 64,
}

/// <summary>A column that shows the values of one type of a top-level member, and null for all others.</summary>
sealed record ViewColumn(string Name, string Member, ColumnType Type);

/// <summary>
/// Derives the columns of a kind's view from its states. Columns are only ever appended, because users' views depend on them. A member whose type
/// changes therefore gets another column.
/// </summary>
sealed partial class ViewColumns
{
    /// <summary>A state that is a dictionary can have any number of members.</summary>
    public const int MaxColumns = 250;

    public const int MaxMemberBytes = 1024;

    /// <summary>Matches only valid times with an offset, because PostgreSQL fails a whole query if it cannot convert one value.</summary>
    public const string TimePattern = "^(?!0000)([0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|1[0-9]|2[0-8])|(0[13-9]|1[0-2])-(29|30)|(0[13578]|1[02])-31)"
        + "|([0-9]{2}(0[48]|[2468][048]|[13579][26])|([02468][048]|[13579][26])00)-02-29)"
        + "T([01][0-9]|2[0-3]):[0-5][0-9]:[0-5][0-9]([.][0-9]{1,9})?(Z|[+-](0[0-9]|1[0-4]):[0-5][0-9])$";

    /// <summary>The default and the largest <see cref="DateTime"/>. They have no offset, but occur among times that have one.</summary>
    public const string FirstTime = "0001-01-01T00:00:00", LastTime = "9999-12-31T23:59:59.9999999";

    const int MaxDepth = 512;
    const int LongestTimeBytes = 48;

    readonly OrderedDictionary<string, ColumnType> _seen = new(StringComparer.Ordinal);
    readonly HashSet<string>.AlternateLookup<ReadOnlySpan<char>> _members =
        new HashSet<string>(StringComparer.Ordinal).GetAlternateLookup<ReadOnlySpan<char>>();

    public List<ViewColumn> All { get; } = [];

    /// <summary>Gets whether a member has no column because of a limit.</summary>
    public bool IsIncomplete { get; private set; }

    /// <summary>Gets the columns of each member that has several types, so that a query of one column misses some values.</summary>
    public IEnumerable<IGrouping<string, string>> Mixed => All
        .Where(column => column.Type != ColumnType.Exact)
        .GroupBy(column => column.Member, column => column.Name)
        .Where(names => names.Count() > 1);

    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public static void Validate(ReadOnlySpan<byte> json)
    {
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        while (reader.Read()) reader.Skip();
    }

    /// <summary>Validates a state, and notes the types of its members.</summary>
    /// <exception cref="JsonException">The bytes are not one JSON value.</exception>
    public void Observe(ReadOnlySpan<byte> json)
    {
        Span<char> buffer = stackalloc char[MaxMemberBytes];
        var reader = new Utf8JsonReader(json, new JsonReaderOptions { MaxDepth = MaxDepth });
        reader.Read();
        var isObject = reader.TokenType == JsonTokenType.StartObject;
        while (isObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var fits = reader.ValueSpan.Length <= MaxMemberBytes;
            var name = buffer[..(fits ? reader.CopyString(buffer) : 0)];
            reader.Read();
            if (!fits) IsIncomplete = true;
            else if (reader.TokenType != JsonTokenType.Null && !IsNote(name)) Note(name, TypeOf(ref reader));
            reader.Skip();
        }

        reader.Skip();
        reader.Read();
    }

    /// <summary>Appends the columns that the observed states need, and returns them.</summary>
    public List<ViewColumn> Extend(bool hasDecimals)
    {
        var known = All.Count;
        foreach (var (member, seen) in _seen)
        {
            var present = All.Where(column => column.Member == member).Aggregate((ColumnType)0, (types, column) => types | column.Type);
            var needed = seen & ~ColumnType.NotFinite;
            if (seen.HasFlag(ColumnType.NotFinite) && !(present | needed).HasFlag(ColumnType.Text)) needed |= ColumnType.Number;
            // A column of texts also shows the strings that look like times.
            if ((present | needed).HasFlag(ColumnType.Text)) needed &= ~ColumnType.Time;
            if (hasDecimals || !member.All(c => char.IsLetterOrDigit(c) || c == '_')) needed &= ~ColumnType.Exact;
            foreach (var type in Enum.GetValues<ColumnType>().Where(type => (needed & ~present).HasFlag(type))) Add(member, type);
        }

        _seen.Clear();
        return All[known..];
    }

    /// <summary>The serializer adds these members for itself. The concrete type of a state is of interest to users too.</summary>
    static bool IsNote(ReadOnlySpan<char> name) => name is "~shared" or "~instance" or "$id" || name.EndsWith("~notes", StringComparison.Ordinal);

    static ColumnType TypeOf(ref Utf8JsonReader reader)
    {
        if (reader.TokenType is JsonTokenType.True or JsonTokenType.False) return ColumnType.Boolean;
        if (reader.TokenType == JsonTokenType.Number) return reader.TryGetInt64(out _) ? ColumnType.Number : ColumnType.Number | ColumnType.Exact;
        if (reader.TokenType != JsonTokenType.String) return ColumnType.Json;
        if (reader.ValueSpan.Length > LongestTimeBytes) return ColumnType.Text;
        Span<char> text = stackalloc char[LongestTimeBytes];
        text = text[..reader.CopyString(text)];
        return text is "NaN" or "Infinity" or "-Infinity" ? ColumnType.NotFinite
            : text is FirstTime or LastTime ? ColumnType.Time
            : text is [not '\n', .., not '\n'] && Time().IsMatch(text) ? ColumnType.Time
            : ColumnType.Text;
    }

    void Note(ReadOnlySpan<char> name, ColumnType type)
    {
        if (!_members.TryGetValue(name, out var member))
        {
            IsIncomplete |= _members.Set.Count >= MaxColumns;
            if (_members.Set.Count >= MaxColumns) return;
            _members.Set.Add(member = name.ToString());
        }

        _seen[member] = _seen.GetValueOrDefault(member) | type;
    }

    void Add(string member, ColumnType type)
    {
        IsIncomplete |= All.Count >= MaxColumns;
        if (All.Count >= MaxColumns) return;
        var stem = SqlNames.Of(member);
        var typed = $"{stem}_{type.ToString().ToLowerInvariant()}";
        var name = SqlNames.Unique([stem, typed], $"{member}/{type}", SqlNames.MaxBytes, IsTaken);
        All.Add(new ViewColumn(name, member, type));
    }

    bool IsTaken(string name) => name is "identity" or "changed_at" or "state_version" || All.Exists(column => column.Name == name);

    [GeneratedRegex(TimePattern, RegexOptions.ExplicitCapture)]
    private static partial Regex Time();
}
