using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>The state of one pass that reads an object graph.</summary>
/// <param name="catalog">The codecs.</param>
/// <param name="unknown">Receives the unknown properties and the origin of every object. Null: they are not recorded.</param>
sealed class GraphReader(CodecCatalog catalog, UnknownProperties? unknown)
{
    GraphPath _path;
    InlineStack<object?> _enclosing;
    Dictionary<string, (JsonElement Json, object Value)>? _shared;
    Dictionary<string, JsonElement>? _notes;
    int _notesDepth;
    Origin? _origin = unknown?.Root;
    int _unknownCount;

    /// <summary>Gets what supplies plain members and elements, or null if the codecs read everything.</summary>
    public PartReader? Parts { get; init; }

    /// <inheritdoc cref="UnknownProperties.Types"/>
    public HashSet<Type> TypesWithUnknown => field ??= unknown?.Types ?? [];

    /// <summary>Gets whether an object had a property that its type does not declare.</summary>
    public bool FoundUnknown => _unknownCount > 0;

    /// <summary>Gets or sets the description of a property in a message that appears to have another name in this version, or null.</summary>
    public string? Renamed { get; set; }

    /// <summary>Gets or sets the description of a property in a message that has a value, but no member in this version, or null.</summary>
    public string? Dropped { get; set; }

    /// <summary>Gets or sets the name of a member that the JSON lacks and whose initializer is not known to be constant, or null.</summary>
    public string? Generated { get; set; }

    /// <exception cref="JsonException">The JSON does not fit the type.</exception>
    public object? ReadRoot(Type type, JsonElement json, JsonElement? notes)
    {
        try
        {
            _notes = Index(notes ?? default);
            var value = Read(catalog.For(type), json, null);
            if (_origin is not null) unknown!.Record(_origin, value);
            return value;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new JsonException($"Cannot deserialize {_path.Describe(type)}: {e.Message}", e).At(_path.Describe(type, hidesKeys: true));
        }
    }

    /// <summary>Reads an element of a collection.</summary>
    public object? ReadElement(Step step, Codec codec, JsonElement json)
    {
        _path.Push(step);
        var plan = Parts is null ? null : codec.ElementPlan;
        var value = (unknown is null ? TryReadPart(plan, json) : TryCopyElement(step, plan, json)) ?? ReadChild(step, codec, json, null);
        _path.Pop();
        return value;
    }

    /// <summary>Returns the key of a dictionary entry as it was before a naming policy changed it.</summary>
    public string OriginalKey(string name)
    {
        if (_notes is null) return name;
        _path.Push(Step.Key(name));
        var key = Note(Metadata.KeyNote) ?? name;
        _path.Pop();
        return key;
    }

    /// <summary>Reads a member of an object.</summary>
    /// <param name="member">The member.</param>
    /// <param name="stored">Its JSON.</param>
    /// <param name="value">The value that was read.</param>
    /// <returns>False if the member keeps the value that its constructor gives it.</returns>
    public bool TryReadMember(StoredMember member, MemberJson stored, out object? value)
    {
        var (json, notes, codec) = stored;
        var step = new Step(member.Name);
        _path.Push(step);
        var outer = (_notes, _notesDepth);
        (_notes, _notesDepth) = (Index(notes), _path.Depth);
        if (json.ValueKind == JsonValueKind.Undefined && catalog.Purpose == Purpose.TableItem)
            json = member.WhenAbsent(Note(Metadata.AbsentNote), hasNotes: _notes is not null);
        var found = json.ValueKind != JsonValueKind.Undefined;
        var hasOwnCodec = codec is null || codec == member.Codec;
        value = null;
        if (found && Parts is not null && hasOwnCodec && TryReadPart(member.Plan, json) is { } part) value = part;
        else if (found && member.IsIgnoredByJsonSerializer && catalog.Purpose != Purpose.Message)
            found = TryReadOutputOnly(step, codec ?? member.Codec, json, member.Template, out value);
        else if (found) value = ReadChild(step, codec ?? member.Codec, json, member.Template);
        else if (member.IsRequired) throw new JsonException("the required property is missing.");
        if (found && value is null && member.RejectsNull) throw new JsonException("the property is not nullable.");
        (_notes, _notesDepth) = outer;
        _path.Pop();
        return found;
    }

    /// <summary>Assigns a member, so that an exception from its setter names it.</summary>
    public void Assign(StoredMember member, object owner, object? value)
    {
        _path.Push(new Step(member.Name));
        member.Set!(owner, value);
        _path.Pop();
    }

    /// <summary>Reads a value at the current location.</summary>
    public object? Read(Codec codec, JsonElement json, object? initial)
    {
        if (json.ValueKind != JsonValueKind.Null) return ReadValue(codec, json, initial);
        if (Note(Metadata.AncestorNote) is not { } note) return codec.ReadNull(this, json);
        var levels = int.Parse(note, NumberStyles.None, CultureInfo.InvariantCulture);
        var ancestor = levels < _enclosing.Count ? _enclosing[^(levels + 1)] : null;
        return codec.Type.IsInstanceOfType(ancestor)
            ? ancestor
            : throw new JsonException("it refers to an enclosing object that needs it as a constructor argument. Refer to that object by key.");
    }

    /// <summary>Returns a note about the value at the current location, or null.</summary>
    public string? Note(string name) =>
        _notes is not null && _notes.TryGetValue(_path.PointerFrom(_notesDepth), out var notes) && notes.TryGetProperty(name, out var note)
            ? note.GetString()
            : null;

    /// <summary>
    /// Returns the earlier occurrence of a shared value, or null. The data of both must be equal, because a program that does not know the numbers
    /// may have changed one occurrence only.
    /// </summary>
    public object? FindShared(string number, JsonElement json, Type type)
    {
        if (_shared is null || !_shared.TryGetValue(number, out var earlier) || !type.IsInstanceOfType(earlier.Value)) return null;
        if (Occurrences.AreIdentical(earlier.Json, json)) return earlier.Value;

        var codec = catalog.For(type);
        var isSame = codec is ObjectCodec objects
            ? earlier.Value.GetType() == type && Occurrences.HaveSameMembers(objects.Contract, earlier.Json, json)
            : Occurrences.HaveSameData(codec, earlier.Json, json);
        return isSame ? earlier.Value : null;
    }

    public void AddShared(string number, JsonElement json, object value) => (_shared ??= new(StringComparer.Ordinal)).TryAdd(number, (json, value));

    /// <summary>Keeps a property that the current object's type does not declare.</summary>
    public void KeepUnknown(JsonProperty property)
    {
        _unknownCount++;
        if (_origin is not null) (_origin.Unknown ??= []).Add(new(property.Name, JsonMarshal.GetRawUtf8Value(property.Value).ToArray()));
    }

    /// <summary>Notes that the current object, which has unknown properties, also has one that its type declares.</summary>
    public void NoteDeclared() => _origin?.HasDeclared = true;

    /// <summary>Notes that the current object, which has unknown properties, lacks the property of a stored member.</summary>
    public void NoteMissing(StoredMember member)
    {
        if (_origin is not null) (_origin.Missing ??= []).Add(member);
    }

    /// <summary>Starts an object that does not exist until its constructor arguments are read.</summary>
    public void StartObject() => _enclosing.Push(null);

    public void Constructed(object instance) => _enclosing[^1] = instance;

    public void EndObject(ObjectContract contract, object instance)
    {
        _enclosing.Pop();
        if (_origin is null) return;
        _origin.Members = contract.ValuesOf(instance);
        var position = 0;
        foreach (var member in contract.Members)
        {
            if (!member.IsStored) continue;
            var kept = _origin.Members[position++];
            if (_origin.At(member.Name).Value is { } stored and not ValueType && stored != kept) unknown!.NoteDetached(stored, kept);
        }
    }

    /// <summary>Reads a value at the current location, and records its origin as a child of the current one.</summary>
    public object? ReadChild(Step step, Codec codec, JsonElement json, object? initial)
    {
        if (_origin is not { } parent || codec is ScalarCodec) return Read(codec, json, initial);
        var origin = _origin = new Origin();
        var value = Read(codec, json, initial);
        _origin = parent;
        parent.Add(step, new OriginSlot(unknown!.Record(origin, value)));
        return value;
    }

    object? TryReadPart(Plan? plan, JsonElement json) => plan is null ? null : Parts!.TryRead(plan, json, mayParse: _notes is null);

    object? TryCopyElement(Step step, Plan? plan, JsonElement json)
    {
        if (Parts?.TryCopyElement(plan, json, unknown!) is not var (copy, hasUnknown)) return null;
        if (hasUnknown) _unknownCount++;
        _origin!.Add(step, new OriginSlot(copy));
        return copy;
    }

    object? ReadValue(Codec codec, JsonElement json, object? initial)
    {
        var before = _unknownCount;
        var value = codec.Read(this, json, initial);
        if (_unknownCount == before || catalog.Purpose != Purpose.State) return value;

        // Another member may declare the same class through an unrelated interface.
        TypesWithUnknown.Add(codec.Underlying.Type);
        if (value is not null) TypesWithUnknown.Add(value.GetType());
        return value;
    }

    /// <summary>
    /// Reads a member that earlier releases wrote but never read. They did not record the types of its objects, so a value that cannot be created
    /// leaves the member as its constructor set it, which is what the stored JSON meant to those releases.
    /// </summary>
    bool TryReadOutputOnly(Step step, Codec codec, JsonElement json, object? initial, out object? value)
    {
        var (depth, enclosing, origin) = (_path.Depth, _enclosing.Count, _origin);
        try
        {
            value = ReadChild(step, codec, json, initial);
            return true;
        }
        catch (UntypedJsonException)
        {
            while (_path.Depth > depth) _path.Pop();
            while (_enclosing.Count > enclosing) _enclosing.Pop();
            (_origin, value) = (origin, null);
            return false;
        }
    }

    static Dictionary<string, JsonElement>? Index(JsonElement notes) => notes.ValueKind == JsonValueKind.Object && !FieldNote.IsAlone(notes)
        ? notes.EnumerateObject().ToDictionary(note => note.Name, note => note.Value, StringComparer.Ordinal)
        : null;
}

/// <summary>The JSON does not contain enough information to create a value, for example the concrete type of an abstract member.</summary>
sealed class UntypedJsonException(string message) : JsonException(message);
