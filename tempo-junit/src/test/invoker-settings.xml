<?xml version="1.0" encoding="UTF-8"?>
<!-- The example's build copies released artifacts from the usual local repository, and downloads only the others. -->
<settings>
  <profiles>
    <profile>
      <id>local</id>
      <activation><activeByDefault>true</activeByDefault></activation>
      <repositories>
        <repository><id>local.copy</id><url>@localRepositoryUrl@</url><snapshots><enabled>false</enabled></snapshots></repository>
      </repositories>
      <pluginRepositories>
        <pluginRepository><id>local.copy</id><url>@localRepositoryUrl@</url></pluginRepository>
      </pluginRepositories>
    </profile>
  </profiles>
</settings>
