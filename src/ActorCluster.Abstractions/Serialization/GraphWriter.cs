using System.Text.Json;
using System.Text.Json.Nodes;

namespace ActorCluster.Serialization;

/// <summary>The state of one pass that writes an object graph.</summary>
sealed class GraphWriter(CodecCatalog catalog, Utf8JsonWriter json, WalkFindings findings, OriginMatcher? origins)
{
    /// <summary>Shared objects are written in full each time, so a small graph can expand exponentially.</summary>
    const int MaxBytes = 64 << 20;

    GraphPath _path;
    InlineStack<object> _enclosing;
    JsonObject? _notes;
    int _notesDepth;

    /// <summary>The depth of the path at the outermost shared value that is being written. A reader skips its later occurrences.</summary>
    int _sharedDepth = int.MaxValue;

    /// <summary>The name of the innermost member that is being written.</summary>
    string _member = "at the root";

    public Utf8JsonWriter Json => json;

    public WalkFindings Findings => findings;

    /// <summary>Gets the number of bytes written so far.</summary>
    public int Position => Offset.Position + (int)json.BytesCommitted + json.BytesPending;

    public int Depth => Offset.Depth + json.CurrentDepth;

    /// <summary>Gets or sets where the output will stand in that of another writer.</summary>
    public (int Position, int Depth) Offset { get; set; }

    /// <summary>Gets what writes plain members and elements, or null if the codecs write everything.</summary>
    public PartWriter? Parts { get; init; }

    public Purpose Purpose => catalog.Purpose;

    /// <summary>Gets how many computed properties a plan has evaluated. Each of them may have changed the graph.</summary>
    public int GettersRun { get; private set; }

    /// <summary>Gets what lets plans copy the JSON of immutable objects, or null.</summary>
    public WrittenJsonCopier? Copier { get; init; }

    /// <summary>Gets the unknown properties that plans write, or null.</summary>
    public ObjectLister? Listed { get; init; }

    /// <summary>Gets whether the pass writes a <see cref="PublicView"/>.</summary>
    public bool IsPublicOnly { get; init; }

    public ComputedValues Computed { get; init; }

    /// <summary>Gets whether the innermost object has one of the <see cref="LibraryContracts"/>.</summary>
    public bool IsInLibraryContract => _enclosing.Count > 0 && LibraryContracts.Covers(_enclosing[^1].GetType());

    public GetterSandbox Getters => field ??= new(findings, usesPlans: Parts is not null);

    /// <summary>Gets the source of unknown properties, or null if there are none.</summary>
    public OriginMatcher? Origins => origins;

    /// <summary>Writes a graph and returns the notes that no enclosing object could hold.</summary>
    public JsonObject? WriteRoot(Type type, object? value)
    {
        try
        {
            // Only a shared reference has linked a table item to the one that was read, so it does not stand at that item's location.
            Write(catalog.For(type), value, null, Purpose == Purpose.TableItem ? null : origins?.Read.Root);
            origins?.Complete();
            return _notes;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // A class such as Json.NET's JObject implements the interfaces of several kinds of collections.
            var remedy = e is InvalidCastException ? $" {TypeRules.ForeignTypeRemedy}" : "";
            throw new NotSupportedException($"{_path.Describe(type)} cannot be serialized: {e.Message}{remedy}", e);
        }
    }

    /// <summary>Writes an element of a collection.</summary>
    public void WriteElement(Step step, Codec codec, object? value, Origin? origin, string? originalKey = null)
    {
        _path.Push(step);
        if (originalKey is not null) Note(Metadata.KeyNote, originalKey);

        var plan = AllowsPart() ? codec.ElementPlan : null;
        var comma = step is { Name: null, Index: > 0 } ? 1 : 0;
        var isPart = plan is not null && value is not null && Parts!.TryWriteElement(this, plan, value, Position + comma);
        if (!isPart) Write(codec, value, null, origin);
        _path.Pop();
    }

    /// <summary>Writes a member of an object, followed by its notes.</summary>
    public void WriteMember(StoredMember member, object owner, Origin? origin)
    {
        if (IsPublicOnly && member.MayBeCache) return;
        _path.Push(new Step(member.Name));
        var value = member.Get!(owner);
        var outer = (_notes, _notesDepth, _member);
        (_notes, _notesDepth, _member) = (null, _path.Depth, member.Name);
        if (catalog.Purpose == Purpose.TableItem && member.AbsentNoteFor(value) is { } absent) Note(Metadata.AbsentNote, absent);
        if (!member.Omits(owner, value))
        {
            json.WritePropertyName(member.EncodedName);
            if (!TryWritePart(AllowsPart() ? member.Plan : null, value, Position))
                Write(member.Codec, value, member.Template, origin?.At(member.Name).Origin);
            if (_notes is null) member.FieldNote?.Write(json);
            else if (member.NotesField) Note(Metadata.FieldNote, member.FieldName!);
        }

        if (_notes is not null)
        {
            json.WritePropertyName(member.Name + Metadata.NotesSuffix);
            _notes.WriteTo(json);
        }

        (_notes, _notesDepth, _member) = outer;
        _path.Pop();
    }

    /// <summary>Writes a value at the current location.</summary>
    public void Write(Codec codec, object? value, object? initial, Origin? origin)
    {
        if (value is null) codec.WriteNull(this);
        else codec.Write(this, value, initial, origin);
    }

    /// <summary>Writes a computed property of a plan's private copy.</summary>
    public void WriteComputed(StoredMember member, object owner)
    {
        GettersRun++;
        MemberWriter.WriteComputed(catalog, this, member, owner, original: null);
    }

    /// <summary>Writes unknown properties, unless their object has moved so deeply that a reader might reject them.</summary>
    public bool TryWriteUnknown(RawProperties unknown)
    {
        if (Depth + unknown.Depth >= catalog.MaxDepth) return false;
        unknown.Write(json);
        return true;
    }

    /// <summary>Records that the JSON since a position belongs to a computed property.</summary>
    public void MarkComputed(int start) => (findings.Computed ??= []).Add(start..Position);

    /// <summary>Records a note about the value at the current location.</summary>
    public void Note(string name, string value) => ((_notes ??= [])[_path.PointerFrom(_notesDepth)] ??= new JsonObject())[name] = value;

    /// <summary>Records a struct that may be a view of an array.</summary>
    public void NoteView(object value)
    {
        if (Purpose == Purpose.State && findings is { IsOutputOnly: false, IsComplete: false }) ArrayViews.Note(findings, value, _member);
    }

    /// <summary>Checks the limits before an object or an array starts.</summary>
    public void CheckLimits()
    {
        if (Depth >= catalog.MaxDepth)
        {
            throw new NotSupportedException(
                $"it is nested more than {catalog.MaxDepth} levels deep, or is part of a cycle. "
                + "Keep the objects in a list and refer to them by key.");
        }

        if (Offset.Position + json.BytesCommitted > MaxBytes)
        {
            throw new NotSupportedException(
                $"the JSON exceeds {MaxBytes >> 20} MiB. If many objects refer to each other, keep them in a list and refer to them by key.");
        }
    }

    /// <summary>Records an occurrence of an object or a collection.</summary>
    /// <param name="value">The object.</param>
    /// <param name="identity">Whether it stays one object.</param>
    /// <param name="number">The object's number if it is shared, otherwise 0.</param>
    /// <returns>False if the first pass has visited the object before and need not descend into it.</returns>
    public bool Visit(object value, Identity identity, out int number)
    {
        number = 0;
        if (findings.IsOutputOnly) return true;
        if (findings.IsComplete) number = findings.Shared?.GetValueOrDefault(value) ?? 0;
        else if ((identity != Identity.None || findings.TracksAllObjects) && !findings.Add(value) && identity != Identity.None)
        {
            findings.Shared ??= new(ReferenceEqualityComparer.Instance);
            findings.Shared.TryAdd(value, findings.Shared.Count + 1);
            // The object may be read as two, and the objects within it must then stay shared too.
            if (identity == Identity.Preferred) return true;
            json.WriteNullValue();
            return false;
        }

        if (number > 0) _sharedDepth = Math.Min(_sharedDepth, _path.Depth);
        return true;
    }

    /// <summary>Like <see cref="Visit"/>, for a value without properties, whose number is a note.</summary>
    public bool VisitWithNote(object value, Identity identity, out int number)
    {
        if (!Visit(value, identity, out number)) return false;
        if (number > 0) Note(Metadata.SharedNote, number.ToString(System.Globalization.CultureInfo.InvariantCulture));
        return true;
    }

    /// <summary>Writes a reference instead of an object if the object encloses the current location.</summary>
    public bool TryWriteAncestor(object value)
    {
        for (var i = _enclosing.Count - 1; i >= 0; i--)
        {
            if (!ReferenceEquals(_enclosing[i], value)) continue;
            findings.HasCycles = true;
            Note(Metadata.AncestorNote, (_enclosing.Count - 1 - i).ToString(System.Globalization.CultureInfo.InvariantCulture));
            json.WriteNullValue();
            return true;
        }

        return false;
    }

    public void StartObject(object value)
    {
        CheckLimits();
        _enclosing.Push(value);
        json.WriteStartObject();
    }

    public void EndObject()
    {
        json.WriteEndObject();
        _enclosing.Pop();
    }

    /// <summary>Returns whether the value at a new location may be a part, and notes when the pass has left a shared value.</summary>
    bool AllowsPart()
    {
        if (_path.Depth > _sharedDepth) return false;
        _sharedDepth = int.MaxValue;
        return Parts is not null;
    }

    bool TryWritePart(Plan? plan, object? value, int start) => plan is not null && value is not null && Parts!.TryWrite(this, plan, value, start);
}
