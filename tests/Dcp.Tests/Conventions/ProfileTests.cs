using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;
using Dcp.Profiling;

namespace Dcp.Tests.Conventions;

/// <summary>
/// src/Dcp/profile.mibc tells the native compiler how often each branch of a busy method runs. The compiler silently
/// ignores methods that no longer exist, and the program gets slower.
/// </summary>
public sealed class ProfileTests
{
    /// <summary>The profile is binary, so a few renamed methods must not force regenerating it.</summary>
    private const double MinExistingShare = 0.8;

    private static readonly string s_profilePath = Repository.GetPath("src/Dcp/profile.mibc");

    [Fact]
    public void Most_methods_of_the_profile_exist()
    {
        var existingNames = ProfileWriter.Methods.Select(ProfileWriter.GetName).ToHashSet();
        var names = ReadProfiledMethodNames();
        var missingNames = names.Where(name => !existingNames.Contains(name)).ToArray();
        Assert.NotEmpty(names);
        Assert.True(
            missingNames.Length <= (1 - MinExistingShare) * names.Length,
            $"run bench/refresh-profiles: {missingNames.Length} of {names.Length} methods are gone, such as {missingNames.FirstOrDefault()}"
        );
    }

    private static string[] ReadProfiledMethodNames()
    {
        using var archive = ZipFile.OpenRead(s_profilePath);
        using var content = archive.Entries.Single().Open();
        using MemoryStream copy = new();
        content.CopyTo(copy);
        copy.Position = 0;
        using PEReader file = new(copy);
        var reader = file.GetMetadataReader();
        return
        [
            .. from handle in reader.MemberReferences
            let member = reader.GetMemberReference(handle)
            where member.Parent.Kind == HandleKind.TypeReference
            select $"{GetName(reader, (TypeReferenceHandle)member.Parent)}.{reader.GetString(member.Name)}",
        ];
    }

    private static string GetName(MetadataReader reader, TypeReferenceHandle handle)
    {
        var type = reader.GetTypeReference(handle);
        var name = reader.GetString(type.Name);
        if (type.ResolutionScope.Kind == HandleKind.TypeReference)
            return $"{GetName(reader, (TypeReferenceHandle)type.ResolutionScope)}+{name}";
        return type.Namespace.IsNil ? name : $"{reader.GetString(type.Namespace)}.{name}";
    }
}
