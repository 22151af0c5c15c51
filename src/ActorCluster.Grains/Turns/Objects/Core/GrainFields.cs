using System.Reflection;
using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>Fails a turn that changes a copy of stored data through a field of the grain, which has kept that copy from an earlier turn.</summary>
sealed class GrainFields
{
    static readonly TypeCache<ClassFields> Known = new(static type => new ClassFields(type));

    readonly ReplicatedGrain _grain;
    readonly ClassFields _class;
    readonly FieldWatch?[] _watched;

    GrainFields(ReplicatedGrain grain, ClassFields fields)
    {
        _grain = grain;
        _class = fields;
        _watched = new FieldWatch?[fields.Fields.Length];
    }

    /// <summary>Returns the search that suits a grain's class.</summary>
    public static ReferenceSearch SearchOf(ReplicatedGrain grain) => Known.Of(grain.GetType()).Search;

    /// <summary>Returns whether a field of a grain can pass an object to a suspended method, as a task or a channel does.</summary>
    public static bool CanHandOver(ReplicatedGrain grain) => Known.Of(grain.GetType()).HasSignals;

    /// <summary>Returns null for most grains, whose fields hold only services and scalars.</summary>
    /// <param name="grain">A new grain.</param>
    /// <param name="constructed">The state that its constructor has used, or null.</param>
    public static GrainFields? Of(ReplicatedGrain grain, WorkingCopy? constructed)
    {
        var known = Known.Of(grain.GetType());
        if (known.Fields.Length == 0) return null;
        var fields = new GrainFields(grain, known);
        if (constructed is not null) fields.Search(new TurnParts([constructed], null), mayBorrow: false);
        else if (known.HasHelpers) fields.Search(TurnParts.None, mayBorrow: false);
        return fields;
    }

    /// <summary>Gets what the grain's code has put into its fields. A read-only field itself may hold an object from outside.</summary>
    public IEnumerable<(object Value, bool IsReadOnly)> Values =>
        from declared in _class.Fields
        let value = declared.Info.GetValue(_grain)
        where value is not null && !declared.IsInjected
        select (value, declared.Info.IsInitOnly);

    /// <summary>Accepts what a turn has done to the kept objects, because it has failed anyway, and finds those that it has kept.</summary>
    /// <param name="dropped">The turn's copies.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    public void AfterFailure(TurnParts dropped, bool isAlone)
    {
        for (var i = 0; isAlone && i < _watched.Length; i++) _watched[i]?.Rebase();
        Search(dropped, mayBorrow: true);
    }

    /// <summary>Checks the kept objects after a turn has saved its copies, and finds those that are kept from now on.</summary>
    /// <param name="work">The turn's work.</param>
    /// <param name="isAlone">Whether no other turn can have changed the objects.</param>
    /// <exception cref="InvalidOperationException">A kept object has changed.</exception>
    public void Check(UnitOfWork work, bool isAlone)
    {
        var hasNoCopies = !work.HasCopies && work.RolledBackCopies.Count == 0;
        if (hasNoCopies && Array.TrueForAll(_watched, static watched => watched?.IsEmpty != false)) return;
        var current = TurnParts.Of(work);
        string? problem = null;
        for (var i = 0; isAlone && i < _watched.Length; i++)
        {
            if (_watched[i]?.TakeLostChange(current) is not { } lost) continue;
            // A read stores nothing anyway, and may fill a private cache of a value.
            if (work.IsReadOnly && lost.Collection is not null) continue;
            var name = _class.Fields[i].Name;
            if (lost.IsBorrowed) _grain.FaultLog?.KeptObjectChanged(_grain.Kind, _grain.Identity, name, lost.IsStoredElsewhere);
            else problem = $"{_grain.GetType().Name}.{name} refers to {lost.Description}";
        }

        Search(current, mayBorrow: true);
        if (problem is null) return;
        throw new InvalidOperationException(
            $"{problem} from an earlier turn, and a change to that copy is not stored. " +
            "Read it again in every call, for example through a property. If the grain stores the object again later, mark the field " +
            "[NonSerialized], which disables this check.");
    }

    void Search(TurnParts current, bool mayBorrow)
    {
        for (var i = 0; i < _watched.Length; i++)
        {
            var field = _class.Fields[i];
            var value = field.Info.GetValue(_grain);
            if (value is null && _watched[i] is null) continue;
            var watched = _watched[i] ??= new FieldWatch(field.IsInjected ? _class.SearchOfServices : _class.Search);
            watched.Update(value, current, (part, wasOwn) => mayBorrow && (part == value ? field.Info.IsInitOnly : wasOwn));
        }
    }

    readonly record struct Field(FieldInfo Info, string Name, bool IsInjected);

    /// <summary>The fields of a grain class that can refer to stored data.</summary>
    sealed class ClassFields
    {
        public ClassFields(Type grain)
        {
            var services = grain.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
                .SelectMany(constructor => constructor.GetParameters(), (_, parameter) => parameter.ParameterType)
                .Where(type => type != typeof(object))
                .ToArray();
            Search = new ReferenceSearch(services);
            SearchOfServices = new ReferenceSearch(services) { EntersOnlyContainers = true };
            Fields =
            [
                .. from field in MemberDiscovery.FieldsOf(grain)
                   where ObjectLayout.CanRefer(field.FieldType) && !MemberDiscovery.IsIgnored(field)
                   where !ReferenceSearch.IsRuntime(field.DeclaringType!)
                   let isFixed = field.IsInitOnly || field.Name.EndsWith(">P", StringComparison.Ordinal)
                   let isInjected = isFixed && field.FieldType != typeof(object) && Array.Exists(services, field.FieldType.IsAssignableFrom)
                   where !isInjected || ObjectLayout.OfType(field.FieldType).IsContainer
                   select new Field(field, MemberDiscovery.SourceName(field), isInjected),
            ];
            HasHelpers = Array.Exists(Fields, field => !ObjectLayout.OfType(field.Info.FieldType).IsContainer);
            HasSignals = Array.Exists(Fields, field => PassesObjects(field.Info.FieldType));
        }

        public Field[] Fields { get; }

        /// <summary>Gets whether a field can hold an object of the application, whose own members a turn may lend to the state.</summary>
        public bool HasHelpers { get; }

        public ReferenceSearch Search { get; }

        public ReferenceSearch SearchOfServices { get; }

        public bool HasSignals { get; }

        static bool PassesObjects(Type type) => Array.Exists(
            type.GenericTypeArguments, argument => ReferenceSearch.IsSignal(type) ? ObjectLayout.CanRefer(argument) : PassesObjects(argument));
    }
}
