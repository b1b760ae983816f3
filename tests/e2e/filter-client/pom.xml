<?xml version="1.0" encoding="UTF-8"?>
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>crocket</groupId>
  <artifactId>crocket-e2e-filter-client</artifactId>
  <version>1</version>
  <packaging>jar</packaging>
  <description>Consumers with filter code, with clients of the releases that still upload it: 4.9.8 is the last of 4, 5.1.0 the last of all</description>

  <properties>
    <rocketmq.version>4.9.8</rocketmq.version>
    <e2e.build>${project.basedir}/../../../build/e2e/filter-client</e2e.build>
    <maven.compiler.release>25</maven.compiler.release>
    <project.build.sourceEncoding>UTF-8</project.build.sourceEncoding>
  </properties>

  <dependencies>
    <dependency>
      <groupId>org.apache.rocketmq</groupId>
      <artifactId>rocketmq-client</artifactId>
      <version>${rocketmq.version}</version>
    </dependency>
  </dependencies>

  <build>
    <directory>${e2e.build}</directory>
    <plugins>
      <plugin>
        <artifactId>maven-compiler-plugin</artifactId>
        <version>3.16.0</version>
      </plugin>
      <plugin>
        <artifactId>maven-dependency-plugin</artifactId>
        <version>3.11.0</version>
      </plugin>
    </plugins>
  </build>
</project>
